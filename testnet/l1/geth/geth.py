"""A real geth on 127.0.0.1, with a given genesis and no peers. It makes no blocks by itself."""
import base64
import concurrent.futures
import contextlib
import hmac
import json
import os
import pathlib
import shutil
import signal
import tempfile
import time
from typing import Any

from tools.lib.ports import free_port
from tools.lib.process import Process, run
from tools.lib.rpc import Client, exchange, request

ROOT = pathlib.Path(__file__).resolve().parents[3]
_geth = pathlib.Path(os.environ.get("GETH") or ROOT / "build-tools/bin/geth").absolute()
GETH = _geth if os.access(_geth, os.X_OK) else None
NO_GETH = "no geth: run `make geth`, or name one in $GETH"
APIS = "eth,net,web3,txpool,debug,testing"
START_S = 300
# Only a file can turn off the socket for peers: any --port, even 0, listens on every interface.
NO_PEERS = '[Node.P2P]\nListenAddr = ""\nNoDial = true\nBootstrapNodes = []\nBootstrapNodesV5 = []\n'
# geth would read GETH_PORT and the like as flags. It ends with the thread that started it, so that one has to last.
LAUNCH = ("setpriv", "--reset-env", "--pdeathsig", "TERM", GETH)
_LAUNCHER = concurrent.futures.ThreadPoolExecutor(1)


def _token(key: bytes) -> str:
    """The JSON Web Token that the Engine API asks for."""
    def part(data: bytes) -> bytes:
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    claims = part(b'{"alg":"HS256","typ":"JWT"}') + b"." + part(b'{"iat":%d}' % time.time())
    return (claims + b"." + part(hmac.digest(key, claims, "sha256"))).decode()


class Geth(Client, contextlib.ExitStack):
    """Runs until its context ends, with HTTP and WebSocket on `port`. A `folder` that has a chain keeps it, whatever
    `genesis` says. An `archive` keeps the state of every block."""

    def __init__(self, genesis: dict[str, Any], *flags: Any, folder: Any = None, port: int | None = None,
                 archive: bool = False) -> None:
        assert GETH, NO_GETH
        self.port, self.engine_port, self.key = port or free_port(), free_port(), os.urandom(32)
        Client.__init__(self, f"http://127.0.0.1:{self.port}")
        contextlib.ExitStack.__init__(self)
        self.folder = pathlib.Path(folder or self.enter_context(tempfile.TemporaryDirectory())).resolve()
        self.folder.mkdir(parents=True, exist_ok=True)
        self.command = (*LAUNCH, "--datadir", self.folder, "--cache", 64,
                        *(["--state.scheme", "hash", "--gcmode", "archive"] if archive else []))
        self.flags = ("--networkid", genesis["config"]["chainId"], *flags)
        (self.folder / "jwt").touch(0o600)
        (self.folder / "jwt").write_text(self.key.hex())
        (self.folder / "geth.toml").write_text(NO_PEERS)
        if not (self.folder / "geth").exists():
            (self.folder / "genesis.json").write_text(json.dumps(genesis))
            self.reset()
        self.start()
        self.callback(self.stop, kill=folder is None)

    def reset(self) -> None:
        """Leaves the stopped geth only the genesis."""
        shutil.rmtree(self.folder / "geth", ignore_errors=True)
        run(*self.command, "init", self.folder / "genesis.json")

    def start(self) -> None:
        servers = [word for kind in ("http", "ws") for word in (
            f"--{kind}", f"--{kind}.addr=127.0.0.1", f"--{kind}.port={self.port}", f"--{kind}.api={APIS}")]
        servers.append("--http.corsdomain=http://127.0.0.1:*,http://localhost:*")  # for the portal
        self.process = _LAUNCHER.submit(
            Process, *self.command, "--config", self.folder / "geth.toml", "--nodiscover", "--maxpeers=0", "--nat=none",
            "--ipcdisable", "--syncmode=full", "--datadir.minfreedisk=0", *servers, "--authrpc.addr=127.0.0.1",
            "--authrpc.port", self.engine_port, "--authrpc.jwtsecret", self.folder / "jwt", *self.flags,
            log=self.folder / "geth.log").result()
        self.process.until("geth", lambda: self("eth_chainId") and self("engine_exchangeCapabilities", []), START_S,
                           ignore=OSError)

    def stop(self, kill: bool = False) -> None:
        """After a kill, geth comes back with the state of its last clean stop."""
        self.process.stop(signal.SIGKILL if kill else signal.SIGTERM)
        self.process.close()

    def reply(self, method: str, *params: Any) -> Any:
        if not method.startswith("engine_"):
            return super().reply(method, *params)
        status, body = exchange(f"http://127.0.0.1:{self.engine_port}", request(method, *params),
                                {"Authorization": f"Bearer {_token(self.key)}"})
        if status != 200:
            raise OSError(f"{method}: HTTP {status}: {body!r}")
        return json.loads(body)
