"""An HTTP server on 127.0.0.1, and the answers of JSON-RPC."""
import contextlib
import json
import ssl
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


def error(message: str, code: int = -32000) -> dict[str, Any]:
    return {"error": {"code": code, "message": message}}


def response(call: Any, members: dict[str, Any]) -> dict[str, Any]:
    return {**members, "jsonrpc": "2.0", "id": call["id"]}


class Request(BaseHTTPRequestHandler):
    """`call` is the JSON of a POST, and None for a GET."""
    call: Any
    wbufsize = -1  # head and body in one packet

    def reply(self, body: Any, status: int = 200, kind: str = "application/json") -> None:
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


class Server:
    """Calls handle(Request) until its context ends. `tls` is the files of a certificate and its key."""

    def __init__(self, handle: Callable[[Request], object], keep_alive: bool = False, tls: Any = None,
                 port: int = 0) -> None:
        class Handler(Request):
            protocol_version = "HTTP/1.1" if keep_alive else "HTTP/1.0"

            def do_POST(self) -> None:
                self.call = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
                handle(self)

            do_GET = do_POST

        class Quiet(ThreadingHTTPServer):
            def finish_request(self, *request: Any) -> None:
                with contextlib.suppress(ConnectionError):  # the client was killed, or has left
                    super().finish_request(*request)

        self.server = Quiet(("127.0.0.1", port), Handler)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.address = f"127.0.0.1:{self.server.server_port}"
        self.url = f"{'https' if tls else 'http'}://{self.address}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def __enter__(self) -> Server:
        return self

    def __exit__(self, *_: Any) -> None:
        self.server.shutdown()
        self.server.server_close()
