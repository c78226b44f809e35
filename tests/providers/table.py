"""What hosted providers and load balancers do now and then, and a proxy that does it."""
import collections
import json
import re
import threading

from tools.lib.rpc import exchange
from tools.lib.server import Server, error, response

# answer(call, true) gives the status and body in place of the true ones, or None where the behaviour has no meaning.
# A client must outlast one that `is_temporary` by its words. For the others it may also say to try again later.
Behaviour = collections.namedtuple("Behaviour", "answer is_temporary")
CLOSED = 0  # as a status: the connection ends without an answer


def in_status(status, body=b"<html>"):
    return lambda *_: (status, body)


def in_body(members, status=200):
    """One error for the whole request, also for a batch."""
    return lambda call, _: call and (status, response(call if isinstance(call, dict) else {"id": None}, members))


def in_one_call(members, applies=lambda _: True):
    """The other calls of a batch get their results."""
    def answer(call, true):
        calls = call if isinstance(call, list) else [call]
        struck = next((one for one in reversed(calls) if one and applies(one)), None)
        if struck is None or struck is call:
            return struck and (200, response(call, members))
        return 200, [response(struck, members) if one["id"] == struck["id"] else one for one in json.loads(true()[1])]
    return answer


def names_a_block(call):
    last = (call.get("params") or [None])[-1]
    return call["method"] in ("eth_call", "eth_getBalance", "eth_getCode", "eth_getStorageAt",
                              "eth_getTransactionCount") and bool(re.search("0x", json.dumps(last)))


LIMIT = error("project ID request rate exceeded", -32005)
BEHAVIOURS = {
    "a limit in the status": Behaviour(in_status(429), True),
    "a limit in the status and the body": Behaviour(in_body(error("Monthly capacity limit exceeded.", 429), 429), True),
    "a limit in the body": Behaviour(in_body(LIMIT), True),
    "a limit in one call": Behaviour(in_one_call(LIMIT), True),
    "a backend lags": Behaviour(in_one_call(error("header not found"), names_a_block), True),
    "a backend is replaced": Behaviour(in_status(503), True),
    "a failover ends the connection": Behaviour(in_status(CLOSED), False),
    "an error in the status": Behaviour(in_status(500), False),
    "an error in one call": Behaviour(in_one_call(error("internal error", -32603)), False),
}


class Provider(Server):
    """Before the service at `url`. It misbehaves at the first request of each kind, and counts that in `struck`."""

    def __init__(self, url, behaviour):
        self.behind, self.behaviour, self.struck, self.lock = str(url), behaviour, set(), threading.Lock()
        super().__init__(self.handle)

    def handle(self, request):
        def true():
            return exchange(self.behind + request.path, request.call)

        calls = request.call if isinstance(request.call, list) else [request.call or {"method": request.path}]
        kind = tuple(call["method"] for call in calls)
        with self.lock:
            wrong = kind not in self.struck and self.behaviour.answer(request.call, true)
            self.struck |= {kind} if wrong else set()
        status, body = wrong or true()
        if status != CLOSED:
            request.reply(body, status)
