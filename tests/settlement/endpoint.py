"""An endpoint before an anvil that a test gives its quirks, and that keeps what it was sent."""
import collections
import contextlib
import json
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

Sent = collections.namedtuple("Sent", "nonce tip cap gas to data blobs cell_proofs")


def rlp_item(raw, at):
    """The content of the item at `at`, and where the next one begins."""
    first = raw[at]
    if first < 0x80:
        return raw[at:at + 1], at + 1
    short = first - (0x80 if first < 0xC0 else 0xC0)
    begin = at + 1 + max(short - 55, 0)
    end = begin + (short if short < 56 else int.from_bytes(raw[at + 1:begin], "big"))
    return raw[begin:end], end


def rlp_list(body):
    fields, at = [], 0
    while at < len(body):
        field, at = rlp_item(body, at)
        fields.append(field)
    return fields


def decode(text):
    """A transaction of type 2, or of type 3 with its sidecar."""
    outer = rlp_list(rlp_item(bytes.fromhex(text[4:]), 0)[0])
    wrapped = text.startswith("0x03")
    fields = rlp_list(outer[0]) if wrapped else outer
    return Sent(*(int.from_bytes(f, "big") for f in fields[1:5]), "0x" + fields[5].hex(), fields[7],
                len(rlp_list(fields[10])) if wrapped else 0, wrapped and len(outer) == 5)


def error(message, code=-32000):
    return {"error": {"code": code, "message": message}}


class Endpoint:
    """quirk(method, params) may return the members of an answer, or an HTTP status.  refuse(Sent) may return the text
    of a rejection.  `accepted` and `rejected` list the transactions, `calls` counts the methods."""

    def __init__(self, url, quirk=None, refuse=None):
        self.behind, self.quirk, self.refuse = url, quirk, refuse
        self.accepted, self.rejected, self.calls = [], [], collections.Counter()
        endpoint = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):  # noqa: N802
                call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                members = endpoint.answer(call["method"], call["params"])
                bare = isinstance(members, int)
                body = b"<html>" if bare else json.dumps({**members, "jsonrpc": "2.0", "id": call["id"]}).encode()
                self.send_response(members if bare else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                with contextlib.suppress(ConnectionError):  # the client was killed
                    self.wfile.write(body)

            def log_message(self, *_):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def forward(self, method, params):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        request = urllib.request.Request(self.behind, body, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)

    def answer(self, method, params):
        self.calls[method] += 1
        own = self.quirk and self.quirk(method, params)
        if own:
            return own
        if method == "eth_sendRawTransaction":
            sent = decode(params[0])
            refusal = self.refuse and self.refuse(sent)
            (self.rejected if refusal else self.accepted).append(sent)
            if refusal:
                return refusal if isinstance(refusal, int) else error(refusal)
        return self.forward(method, params)
