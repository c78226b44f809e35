"""Wraps that are forged with the development set-up's public τ: L1 cannot tell them from real ones."""
import contextlib
import sqlite3
import struct

from tools.lib.abi import BATCH, calldata, encode
from tools.lib.crypto import keccak
from tools.lib.process import run
from tools.lib.waiting import PATIENCE_S, scaled, until

PROVE_WRAPPED = f"proveWrapped(uint64,uint64,{BATCH},{BATCH},address,uint32[9],bytes)"
CHAIN_DIGEST_SLOT = 11  # tests/settlement/l1/layout.txt
WRAP_JOB, FINAL_JOB = 6, 4
DONE, FAILED = 2, 3  # states of a job


def hash_of(*values) -> str:
    return "0x" + keccak(encode(*values)).hex()


def point(number, parent, state) -> str:
    """Before the batch of that number."""
    return hash_of(state, hash_of(0, number, (0,) * 11, parent, state))


def chain_digest(l1, chain, beneficiary) -> str:
    return hash_of(l1("eth_getStorageAt", chain, hex(CHAIN_DIGEST_SLOT), "latest"), beneficiary)


class Wrap:
    def __init__(self, case):
        self.key, self.proof = (bytes.fromhex(case[name][2:]) for name in ("key", "proof"))
        self.statement = tuple(case["statement"])
        self.file = b"TDWP\0\0\0\1" + keccak(self.key) + struct.pack(">9I", *self.statement) + self.proof
        self.verify = calldata("verifyWrapped(uint32[9],bytes)", self.statement, self.proof)


def forge(wrap_vectors, keys, *hashes) -> Wrap:
    """keys: the 18 elements of W and the program. hashes: of the chain, and the points before and after."""
    return Wrap(run(wrap_vectors, *keys, *hashes).json()[0])


@contextlib.contextmanager
def job_store(home):
    with contextlib.closing(sqlite3.connect(home / "data/jobs.db", timeout=scaled(60))) as db, db:
        yield db


def await_job(home, kind=WRAP_JOB):
    """Id and input of the oldest that waits."""
    def oldest():
        with job_store(home) as db:
            return db.execute("SELECT id, bytes FROM jobs JOIN artefacts ON hash = input"
                              " WHERE kind & 255 = ? AND state = 0 ORDER BY id", [kind]).fetchone()
    return until("a job", oldest, PATIENCE_S, 0.5, sqlite3.Error)


def finish_job(wrap_vectors, home, state=DONE, change=bytes) -> int:
    """Gives the next wrap job a forged result, as a worker would a real one. Returns its id."""
    job, job_input = await_job(home)
    fields = struct.unpack_from("<18I8x32s32s32s", job_input)  # the start of a struct node_job
    proof = change(forge(wrap_vectors, fields[:18], *("0x" + field.hex() for field in fields[18:])).file)
    with job_store(home) as db:
        db.execute("INSERT OR IGNORE INTO artefacts VALUES (?, ?)", [keccak(proof), proof])
        db.execute("UPDATE jobs SET state = ?, proof = ?, attempt = attempt + 1, reason = 'told' WHERE id = ?",
                   [state, keccak(proof), job])
    return job
