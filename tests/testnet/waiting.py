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


def free_base(chains=1):
    """A base port whose whole range is free: ten ports a node from each of four places, all of them below those that the
    system gives to connections.  Other tests leave it alone, also while its nodes are down.  Each further chain
    has the range 100 higher."""
    while len(RESERVED) > RESERVED_MAX - chains:
        RESERVED.popleft().close()
    for base in (base for base in BASES if base + 100 * (chains - 1) in BASES):
        with contextlib.ExitStack() as stack:
            try:
                reservations = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(chains)]
                for chain, reservation in enumerate(reservations):
                    reservation.bind(f"\0tandem-test-ports-{base + 100 * chain}")
                    for offset in (0, 1, 9, 1000, 22000):
                        for node in range(NODES_MAX):
                            s = stack.enter_context(socket.socket())
                            s.bind(("127.0.0.1", base + 100 * chain + offset + 10 * node))
                RESERVED.extend(reservation.dup() for reservation in reservations)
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
