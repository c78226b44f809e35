"""Ports of 127.0.0.1 that no other test is given while this one runs."""
import collections
import contextlib
import socket
from typing import Any

# A node's servers, by their distance from its RPC port in a local network (testnet/network/network.h).
SERVERS = {"p2p.listen": 22000, "rpc.http": 0, "rpc.ws": 1, "ops.listen": 1000}
NODES_A_BASE = 10
FIRST_NODES = 64  # of a network have ten ports each; three later ones fit between two of them
# A network also takes the ports 1,000 above its base, so every other thousand is left out.
# Browsers refuse port 6000, which would be the dashboard of base 5000.
BASES = [base for base in range(3000, 8000, 100) if base // 1000 % 2 and base != 5000]
# The oldest reservations are given up first.
_BASES: collections.deque[list[socket.socket]] = collections.deque()
_PORTS: collections.deque[socket.socket] = collections.deque()
BASES_MAX, PORTS_MAX = 3, 64


def of_node(base: int, node: int) -> int:
    """Its RPC port in a local network."""
    tens, place = divmod(node - FIRST_NODES, 3)
    return base + 10 * node if node < FIRST_NODES else base + 10 * (tens + 1) + 2 * (place + 1)


def free_base(ranges: int = 1) -> int:
    """A base port whose whole range is free: ten ports a node from each of three places, all of them below those that
    the system gives to connections.  Other tests leave it alone, also while its nodes are down.  Each further range,
    for a second chain or ten more nodes, is 100 higher."""
    if len(_BASES) == BASES_MAX:
        for reservation in _BASES.popleft():
            reservation.close()
    for base in (base for base in BASES if base + 100 * (ranges - 1) in BASES):
        with contextlib.ExitStack() as stack, contextlib.suppress(OSError):
            reservations = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(ranges)]
            for index, reservation in enumerate(reservations):
                reservation.bind(f"\0tandem-test-ports-{base + 100 * index}")
            for node in range(ranges * NODES_A_BASE):
                for offset in (9, *SERVERS.values()):
                    with socket.socket() as probe:
                        probe.bind(("127.0.0.1", base + offset + 10 * node))
            _BASES.append([reservation.dup() for reservation in reservations])
            return base
    raise RuntimeError("no free ports")


def free_port() -> int:
    """It stays bound, and refuses connections until a server with SO_REUSEADDR listens there."""
    if len(_PORTS) == PORTS_MAX:
        _PORTS.popleft().close()
    _PORTS.append(holder := socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return int(holder.getsockname()[1])


def free_address() -> str:
    return f"127.0.0.1:{free_port()}"


def listening(rpc_port: int | None = None) -> dict[str, str]:
    """A node's four listening options: laid out as in a local network, or on any free ports."""
    return {option: f"127.0.0.1:{rpc_port + offset}" if rpc_port else free_address()
            for option, offset in SERVERS.items()}


def flags(options: dict[str, Any]) -> list[str]:
    return [f"--{name}={value}" for name, value in options.items()]


def variables(options: dict[str, Any]) -> dict[str, Any]:
    """Unlike flags, these may be given to a command that does not read them."""
    return {"TANDEM_" + name.replace(".", "_").upper(): value for name, value in options.items()}
