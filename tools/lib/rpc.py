"""A client for HTTP, JSON-RPC and WebSocket. It uses no proxy. Whatever keeps an answer from arriving is an
OSError."""
import contextlib
import http.client
import json
import operator
import socket
import urllib.parse
from collections.abc import Generator, Iterable, Iterator
from typing import Any

from tools.lib import abi
from tools.lib.waiting import scaled, until

type Url = str | Client
REQUEST_S = 300
BATCH_CALLS = 1000


class Refused(Exception):
    """A JSON-RPC error."""


def exchange(url: Url, body: Any = None, headers: dict[str, str] | None = None,
             timeout: float = REQUEST_S) -> tuple[int, bytes]:
    """The status and body of the answer to a GET, or with a body to a POST. Any body but bytes is sent as JSON."""
    parts = urllib.parse.urlsplit(str(url))
    body = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    with contextlib.closing(http.client.HTTPConnection(parts.netloc, timeout=scaled(timeout))) as connection:
        try:
            connection.request("GET" if body is None else "POST", str(url).partition(parts.netloc)[2] or "/", body,
                               {"Content-Type": "application/json", **(headers or {})})
            answer = connection.getresponse()
            return answer.status, answer.read()
        except http.client.HTTPException as cause:
            raise OSError(f"{url}: {cause!r}") from cause


def fetch(url: Url, body: Any = None, timeout: float = REQUEST_S) -> bytes:
    """Only status 200 is an answer."""
    status, answer = exchange(url, body, timeout=timeout)
    if status != 200:
        raise OSError(f"{url}: HTTP {status}: {answer[:200]!r}")
    return answer


def page(url: Url) -> tuple[int, str]:
    """Status and text; (0, "") while nothing listens."""
    try:
        status, answer = exchange(url, timeout=30)
    except OSError:
        return 0, ""
    return status, answer.decode()


def request(method: str, *params: Any, number: int = 1) -> dict[str, Any]:
    return {"jsonrpc": "2.0", "id": number, "method": method, "params": params}


def batches(method: str, params: Iterable[Any]) -> list[bytes]:
    """Bodies of batch requests, with one call for each list in `params`."""
    calls = [request(method, *one, number=number) for number, one in enumerate(params)]
    return [json.dumps(calls[at:at + BATCH_CALLS]).encode() for at in range(0, len(calls), BATCH_CALLS)]


def _result(method: str, reply: dict[str, Any]) -> Any:
    if "error" in reply:
        raise Refused(f"{method}: {reply['error']}")
    return reply["result"]


class Client:
    """client(method, *params) is the result, or raises Refused. As a string, a client is its URL."""

    def __init__(self, url: Url, timeout: float = REQUEST_S) -> None:
        self.url, self.timeout = str(url), timeout

    def __str__(self) -> str:
        return self.url

    def __call__(self, method: str, *params: Any) -> Any:
        return _result(method, self.reply(method, *params))

    def reply(self, method: str, *params: Any) -> Any:
        """The whole response object."""
        return json.loads(fetch(self.url, request(method, *params), self.timeout))

    def refusal(self, method: str, *params: Any) -> str:
        """The error object as text; empty if the call succeeds."""
        return str(self.reply(method, *params).get("error", ""))

    def reverts(self, contract: str, data: str, error: str) -> bool:
        """Whether the call fails with the custom error of that signature."""
        return abi.calldata(error) in self.refusal("eth_call", {"to": contract, "data": data}, "latest")

    def replies(self, method: str, params: Iterable[Any]) -> list[Any]:
        got = [reply for body in batches(method, params) for reply in json.loads(fetch(self.url, body, self.timeout))]
        return sorted(got, key=operator.itemgetter("id"))

    def many(self, method: str, params: Iterable[Any]) -> list[Any]:
        return [_result(method, reply) for reply in self.replies(method, params)]

    def height(self) -> int:
        return int(self("eth_blockNumber"), 16)

    def head(self) -> int:
        """The height; -1 while the server is down."""
        with contextlib.suppress(OSError):
            return self.height()
        return -1

    def block(self, which: int | str = "latest", full: bool = False) -> Any:
        return self("eth_getBlockByNumber", hex(which) if isinstance(which, int) else which, full)

    def time(self) -> int:
        return int(self.block()["timestamp"], 16)

    def nonce(self, who: str, block: str = "latest") -> int:
        return int(self("eth_getTransactionCount", who, block), 16)

    def balance(self, who: str, block: str = "latest", token: str = abi.ZERO) -> int:
        if token == abi.ZERO:
            return int(self("eth_getBalance", who, block), 16)
        return self.read(token, "balanceOf(address)", who, block=block)[0]

    def read(self, contract: str, signature: str, *values: Any, block: str = "latest") -> list[int]:
        """The words that the function returns."""
        return abi.words(self("eth_call", {"to": contract, "data": abi.calldata(signature, *values)}, block))

    def address(self, contract: str, signature: str, *values: Any) -> str:
        """The address that the function returns."""
        return abi.address_of(self.read(contract, signature, *values)[0])

    def storage(self, contract: str, slot: int) -> int:
        return int(self("eth_getStorageAt", contract, hex(slot), "latest"), 16)

    def logs(self, contract: str, *topics: Any) -> Any:
        return self("eth_getLogs", {"address": contract, "fromBlock": "0x0", "topics": topics})

    def receipt(self, tx: str, **waiting: Any) -> Any:
        """Waits for it."""
        return until(f"the receipt of {tx} at {self}", lambda: self("eth_getTransactionReceipt", tx), **waiting)


@contextlib.contextmanager
def websocket(address: tuple[str, int], call: Any, path: str = "/", host: str | None = None, binary: bool = False,
              timeout: float | None = None) -> Iterator[tuple[int, Iterator[Any]]]:
    """Sends a call to (host, port). Yields the upgrade's HTTP status and a generator of the messages,
    whose send() makes a further call."""
    def send(opcode: int, payload: bytes) -> None:
        size = len(payload)
        length = (bytes([0x80 | size]) if size < 126 else b"\xfe" + size.to_bytes(2) if size < 2**16 else
                  b"\xff" + size.to_bytes(8))
        s.sendall(bytes([0x80 | opcode]) + length + bytes(4) + payload)

    def messages() -> Generator[Any, Any, None]:
        while stream.readline().strip():
            pass
        send(2 if binary else 1, json.dumps(call).encode())
        while len(head := stream.read(2)) == 2 and head[0] != 0x88:
            size = {126: 2, 127: 8}.get(head[1])
            payload = stream.read(int.from_bytes(stream.read(size)) if size else head[1])
            assert head[0] in (0x81, 0x89), "neither text nor a ping"
            if head[0] == 0x89:
                send(10, payload)
            elif further := (yield json.loads(payload)):
                send(1, json.dumps(further).encode())

    with socket.create_connection(address, scaled(timeout)) as s, s.makefile("rb") as stream:
        s.sendall(f"GET {path} HTTP/1.1\r\nHost: {host or address[0]}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                  f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode())
        status = int(stream.readline()[9:12] or 0)
        yield status, messages() if status == 101 else iter(())
