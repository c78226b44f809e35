"""A beacon API for blobs on 127.0.0.1, with the routes and refusals of a real one. Slot n is at time 1 + n."""
import collections
import re
import urllib.parse
from collections.abc import Callable
from typing import Any

from tools.lib.server import Request, Server

Answer = tuple[int, Any]  # status and body
Blob = collections.namedtuple("Blob", "hash data time block")
KEPT_S = 4096 * 32 * 12
FIXED = {
    "/eth/v1/beacon/genesis": {"genesis_time": "1", "genesis_validators_root": "0x" + "4b" * 32,
                               "genesis_fork_version": "0x00000000"},
    "/eth/v1/config/spec": {"SECONDS_PER_SLOT": "1", "SLOT_DURATION_MS": "1000", "SLOTS_PER_EPOCH": "32",
                            "MIN_EPOCHS_FOR_BLOB_SIDECARS_REQUESTS": str(KEPT_S // 32),
                            "MIN_EPOCHS_FOR_DATA_COLUMN_SIDECARS_REQUESTS": str(KEPT_S // 32)}}
# Clients have one answer for a pruned blob and for too few columns. These are the flags that Prysm names.
COLUMNS = {"blobs": "too few data columns; start with --semi-supernode",
           "blob_sidecars": "too few data columns; start with --supernode"}


def beacon_root(block: int) -> str:
    """Of the beacon block that carried this one; anvil has none."""
    return f"0x{0xbeac0000 + block:064x}"


def is_in(blob: Blob, beacon_block: str) -> bool:
    return beacon_block in (str(blob.time - 1), beacon_root(blob.block))


def refusal(status: int, message: str) -> Answer:
    return status, {"code": status, "message": message}


class Source(Server):
    """answer(path, query) gives a status and a body. `asked` lists the paths; quirk(path) may answer in its place."""

    def __init__(self, blobs: list[Blob], quirk: Callable[[str], Answer | None] | None = None, **options: Any) -> None:
        self.blobs, self.quirk = blobs, quirk
        self.asked: list[str] = []
        super().__init__(self.handle, **options)

    def handle(self, request: Request) -> None:
        path, _, query = request.path.partition("?")
        self.asked.append(path)
        status, body = self.quirk and self.quirk(path) or self.answer(path, query)
        request.reply(body, status)

    def answer(self, path: str, query: str) -> Answer:
        raise NotImplementedError


class Beacon(Source):
    """Answers as Prysm 7.1.6 does at Fulu. It prunes by the time that now() gives, and is `behind` it by so many slots.
    Without now(), its head is at its newest blob."""
    routes = ("blobs", "blob_sidecars")
    has_columns, behind = True, 0

    def __init__(self, blobs: list[Blob], now: Callable[[], int] | None = None, **options: Any) -> None:
        self.now = now or (lambda: max((blob.time for blob in self.blobs), default=1))
        super().__init__(blobs, **options)

    def answer(self, path: str, query: str) -> Answer:
        route, _, block = path.removeprefix("/eth/v1/beacon/").partition("/")
        if path in FIXED:
            return 200, {"data": FIXED[path]}
        head = self.now() - 1 - self.behind
        if path == "/eth/v1/node/syncing":  # it says that it syncs only when it is further behind
            return 200, {"data": {"head_slot": str(head), "sync_distance": str(self.behind),
                                  "is_syncing": self.behind > 64, "is_optimistic": False, "el_offline": False}}
        if route not in self.routes:
            return 404, b"404 page not found\n"
        if not re.fullmatch(r"\d+|0x[0-9a-f]{64}|head|genesis|finalized", block):
            return refusal(400, "Invalid block ID")
        found = [blob for blob in self.blobs if is_in(blob, block)]
        if block.isdigit() and int(block) > head or block.startswith("0x") and not found:
            return refusal(404, f"no block at {block}")
        if found and (not self.has_columns or self.now() >= found[0].time + KEPT_S):
            return refusal(404, COLUMNS[route])
        return self.serve(route, found, urllib.parse.parse_qs(query).get("versioned_hashes", []))

    def serve(self, route: str, found: list[Blob], hashes: list[str]) -> Answer:
        if route == "blob_sidecars":
            data = [{"index": str(index), "blob": blob.data, "kzg_commitment": "0x" + "c0" * 48,
                     "kzg_proof": "0x" + "c0" * 48, "signed_block_header": {"message": {"slot": str(blob.time - 1)}},
                     "kzg_commitment_inclusion_proof": []} for index, blob in enumerate(found)]
        elif set(hashes) - {blob.hash for blob in found}:
            return refusal(404, "a versioned hash is not in the block")
        else:
            data = [blob.data for blob in found if not hashes or blob.hash in hashes]
        return 200, {"execution_optimistic": False, "finalized": True, "data": data}
