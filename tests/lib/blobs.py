"""Sources of blobs on 127.0.0.1, with the routes and refusals of the real ones. Slot n is at time 1 + n."""
import collections

from tests.lib.endpoint import Server
from tests.lib.geth_errors import no_method

Blob = collections.namedtuple("Blob", "hash data time block")
KEPT_S = 4096 * 32 * 12
CLOCK = {"/eth/v1/beacon/genesis": {"genesis_time": "1"}, "/eth/v1/config/spec": {"SLOT_DURATION_MS": "1000"}}


def blobs_on(l1):
    """All that an anvil has, the oldest first."""
    blocks = (l1.block(number, True) for number in range(l1.height() + 1))
    return [Blob(versioned, l1("anvil_getBlobByHash", versioned), int(block["timestamp"], 16), int(block["number"], 16))
            for block in blocks for tx in block["transactions"] for versioned in tx.get("blobVersionedHashes", [])]


def without_anvil_blobs(method, _):
    """A quirk of an Endpoint."""
    return method == "anvil_getBlobByHash" and no_method(method)


def beacon_root(block):
    """Of the beacon block that carried this one; anvil has none."""
    return f"0x{0xbeac0000 + block:064x}"


class Source(Server):
    """answer(path, query) gives a status and a body. `asked` lists the paths; quirk(path) may answer in its place."""

    def __init__(self, blobs, quirk=None, **options):
        self.blobs, self.quirk, self.asked = blobs, quirk, []
        super().__init__(self.handle, **options)

    def handle(self, request):
        path, _, query = request.path.partition("?")
        self.asked.append(path)
        status, body = self.quirk and self.quirk(path) or self.answer(path, query)
        request.reply(body, status)

    def answer(self, path, query):
        raise NotImplementedError


class Archiver(Source):
    """Base's blob-archiver: it takes a slot or a root, and has neither genesis nor spec."""
    routes = ("blobs", "blob_sidecars")

    def keeps(self, blob):
        return True

    def answer(self, path, query):
        route, _, block = path.removeprefix("/eth/v1/beacon/").partition("/")
        if route not in self.routes:
            return 404, b"404 page not found\n"
        found = [blob for blob in self.blobs
                 if block in (str(blob.time - 1), beacon_root(blob.block)) and self.keeps(blob)]
        if not found:
            return 404, {"code": 404, "message": "Block not found"}
        if route == "blobs":
            return 200, {"data": [blob.data for blob in found if blob.hash in query]}
        return 200, {"data": [{"index": str(index), "blob": blob.data} for index, blob in enumerate(found)]}


class Beacon(Archiver):
    """A beacon node, which prunes by the time that now() gives."""

    def __init__(self, blobs, now=lambda: 0, **options):
        self.now = now
        super().__init__(blobs, **options)

    def keeps(self, blob):
        return self.now() < blob.time + KEPT_S

    def answer(self, path, query):
        return (200, {"data": CLOCK[path]}) if path in CLOCK else super().answer(path, query)


class Blobscan(Source):
    """With `serves_data` off, only the storage that it names has the bytes."""
    serves_data = True

    def answer(self, path, query):
        for blob in self.blobs:
            if path == f"/blobs/{blob.hash}/data" and self.serves_data:
                return 200, blob.data
            if path == f"/blobs/{blob.hash}":
                return 200, {"versionedHash": blob.hash, "dataStorageReferences": [
                    {"storage": "ipfs"}, {"storage": "google", "url": f"{self.url}/bucket/{blob.hash}.bin"}]}
            if path == f"/bucket/{blob.hash}.bin":
                return 200, bytes.fromhex(blob.data[2:])
        return 404, {"message": "Not found", "code": "NOT_FOUND"}
