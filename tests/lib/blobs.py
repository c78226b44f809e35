"""Archives of blobs on 127.0.0.1, with the routes and refusals of the real ones."""
from testnet.l1.geth.beacon import Blob, Source, is_in, refusal
from tests.lib.geth_errors import no_method


def blobs_on(l1):
    """All that an anvil has, the oldest first."""
    blocks = (l1.block(number, True) for number in range(l1.height() + 1))
    return [Blob(versioned, l1("anvil_getBlobByHash", versioned), int(block["timestamp"], 16), int(block["number"], 16))
            for block in blocks for tx in block["transactions"] for versioned in tx.get("blobVersionedHashes", [])]


def without_anvil_blobs(method, _):
    """A quirk of an Endpoint."""
    return method == "anvil_getBlobByHash" and no_method(method)


class Archiver(Source):
    """Base's blob-archiver: it takes a slot or a root, and has neither genesis nor spec."""
    routes = ("blobs", "blob_sidecars")

    def answer(self, path, query):
        route, _, block = path.removeprefix("/eth/v1/beacon/").partition("/")
        if route not in self.routes:
            return 404, b"404 page not found\n"
        found = [blob for blob in self.blobs if is_in(blob, block)]
        if not found:
            return refusal(404, "Block not found")
        if route == "blobs":
            return 200, {"data": [blob.data for blob in found if blob.hash in query]}
        return 200, {"data": [{"index": str(index), "blob": blob.data} for index, blob in enumerate(found)]}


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
