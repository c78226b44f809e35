"""What tests of running processes share: ports of their own, and waiting for what cannot call back."""
import collections
import contextlib
import socket
import time

NODES = 4
NODES_MAX = 8  # of one network in these tests
DEADLINE_S = 60
# A network also takes the ports 1,000 above its base, so every other thousand is left out.  Scenarios begin at 9000.
BASES = [base for base in range(3000, 8000, 100) if base // 1000 % 2]
RESERVED = collections.deque()  # sockets whose names keep other tests off this process's newest bases
RESERVED_MAX = 3


def free_base():
    """A base port whose whole range is free: ten ports a node from each of four places, all of them below those that the
    system gives to connections.  Other tests leave it alone, also while its nodes are down."""
    if len(RESERVED) == RESERVED_MAX:
        RESERVED.popleft().close()
    for base in BASES:
        with contextlib.ExitStack() as stack:
            try:
                reservation = stack.enter_context(socket.socket(socket.AF_UNIX))
                reservation.bind(f"\0tandem-test-ports-{base}")
                for offset in (0, 1, 9, 1000, 22000):
                    for node in range(NODES_MAX):
                        s = stack.enter_context(socket.socket())
                        s.bind(("127.0.0.1", base + offset + 10 * node))
                RESERVED.append(reservation.dup())
                return base
            except OSError:
                continue
    raise RuntimeError("no free ports")


def until(what, condition, seconds=DEADLINE_S):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        value = condition()
        if value:
            return value
        time.sleep(0.1)
    raise AssertionError(f"not within {seconds} s: {what}")
