"""Tokens of Debian's SoftHSM, which programs that are started later find by their environment."""
import base64
import os

from tests.lib.paths import secret
from tools.lib.process import run

MODULE, PIN = "/usr/lib/softhsm/libsofthsm2.so", "246810"
# A key of secp256k1 in PKCS #8, before its 32 bytes.
PKCS8 = bytes.fromhex("303e020100301006072a8648ce3d020106052b8104000a042730250201010420")


class SoftHsm:
    """Its files are in `folder`. With `faulty`, the path of tests/jitter/token.c's library, its keys' URIs name that
    module in front of it."""

    def __init__(self, folder, faulty=None):
        self.folder, self.module, self.keys = folder, faulty or MODULE, 0
        (folder / "tokens").mkdir(parents=True)
        (folder / "softhsm2.conf").write_text(f"directories.tokendir = {folder}/tokens\nlog.level = ERROR\n")
        self.pin = secret(folder / "pin", PIN + "\n")
        (folder / "logins").touch()
        os.environ.update(SOFTHSM2_CONF=f"{folder}/softhsm2.conf", TOKEN_MODULE=MODULE, TOKEN_FAULT=f"{folder}/fault",
                          TOKEN_LOGINS=f"{folder}/logins", TOKEN_PIN=PIN)

    def add_token(self, label="tandem"):
        run("softhsm2-util", "--init-token", "--free", "--label", label, "--pin", PIN, "--so-pin", "13579135")

    def uri(self, name):
        return f"pkcs11:token=tandem;object={name}?module-path={self.module}"

    def generate(self, name, curve="secp256k1", *flags) -> str:
        self.keys += 1
        run("pkcs11-tool", "--module", MODULE, "--token-label", "tandem", "--pin", PIN, "--keypairgen", "--key-type",
            f"EC:{curve}", "--label", name, "--id", f"{self.keys:02x}", *flags)
        return self.uri(name)

    def put(self, name, key) -> str:
        """Imports a key in hex, and returns its URI."""
        self.keys += 1
        text = base64.encodebytes(PKCS8 + bytes.fromhex(key.strip().removeprefix("0x"))).decode()
        pem = secret(self.folder / f"{name}.pem", f"-----BEGIN PRIVATE KEY-----\n{text}-----END PRIVATE KEY-----\n")
        run("softhsm2-util", "--import", pem, "--token", "tandem", "--pin", PIN, "--label", name, "--id",
            f"{self.keys:02x}")
        return self.uri(name)

    def relabel_public_key(self, name, label):
        tool = "pkcs11-tool", "--module", MODULE, "--token-label", "tandem", "--pin", PIN, "--type", "pubkey"
        run(*tool, "--read-object", "--label", name, "-o", self.folder / "public.der")
        run(*tool, "--delete-object", "--label", name)
        run(*tool, "--write-object", self.folder / "public.der", "--label", label, "--id", f"{self.keys:02x}")

    def fault(self, name=""):
        """A word that begins with a letter of tests/jitter/token.c, or none."""
        (self.folder / "fault").write_text(name)

    def logins(self) -> int:
        return (self.folder / "logins").read_text().count(".")

    def has_session(self) -> bool:
        return (self.folder / "logins").read_text().endswith(".")
