"""Mock servers on 127.0.0.1: a JSON-RPC endpoint with quirks, and a recording proxy."""
import collections
import contextlib
import json

from tools.lib.rpc import Client, exchange
from tools.lib.server import Server, error, response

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


class Endpoint(Server):
    """Before the node at `url`, or None. quirk(method, params) may return the members of an answer, or an HTTP status.
    refuse(Sent) may return the text of a rejection.  `accepted` and `rejected` list the transactions, `calls` counts
    the methods."""

    def __init__(self, url, quirk=None, refuse=None, **options):
        self.behind, self.quirk, self.refuse = Client(url), quirk, refuse
        self.accepted, self.rejected, self.calls = [], [], collections.Counter()
        super().__init__(self.handle, **options)

    def handle(self, request):
        members = self.answer(request.call["method"], request.call["params"])
        if isinstance(members, int):
            request.reply(b"<html>", members, "text/html")
        else:
            request.reply(response(request.call, members))

    def forward(self, method, params):
        return self.behind.reply(method, *params)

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


class Recorder(Server):
    """Passes requests and batches to the node at `url`. `exchanges` lists each call with its response, which is None if
    the node left it out. While the node is down or is_cut() holds, it answers 502 and counts that in `missed`."""

    def __init__(self, url):
        self.behind, self.exchanges, self.missed, self.is_cut = str(url), [], 0, lambda: False
        super().__init__(self.handle, keep_alive=True)

    def handle(self, request):
        status, body = 502, b""
        if not self.is_cut():
            with contextlib.suppress(OSError):
                status, body = exchange(self.behind + request.path, request.call)
        self.missed += status == 502
        if status == 200:
            calls, replies = (part if isinstance(part, list) else [part] for part in (request.call, json.loads(body)))
            by_id = {reply.get("id"): reply for reply in replies}
            self.exchanges.extend([(call, by_id.get(call["id"])) for call in calls if "id" in call])
        request.reply(body, status)
