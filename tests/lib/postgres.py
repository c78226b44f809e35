#!/usr/bin/env python3
"""A PostgreSQL server of a test's own: on 127.0.0.1, with a password, gone afterwards.
Usage: postgres.py COMMAND…  runs it with the server's address, less a database, in TD_TEST_POSTGRES."""
import contextlib
import glob
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import sys
import tempfile

from tools.lib.ports import free_port

USER, PASSWORD = "alice", "open-sesame"


def skip(reason):
    print(f"SKIP: {reason}")
    sys.exit(77)


class Postgres:
    """A context manager.  Where no server can be had, the whole test program is skipped.
    With `tls` it is set up as docs/operate/proving.md recommends: it takes nothing but TLS, and `queue` is an address that verifies it and has
    no password, which children of this process find in a password file. `settings` are options of the server."""

    def __init__(self, tls=False, settings="-c fsync=off -c shared_buffers=16MB"):
        self.tls, self.settings = tls, settings
        if tls and shutil.which("openssl") is None:
            skip("no openssl to make a certificate with (Debian: openssl)")
        initdb = shutil.which("initdb") or max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default=None)
        if initdb is None:
            skip("no PostgreSQL server is installed (Debian: postgresql)")
        self.programs = pathlib.Path(initdb).resolve().parent
        self.owner = {}
        if os.geteuid() == 0:
            try:
                entry = pwd.getpwnam("postgres")
            except KeyError:
                skip("PostgreSQL does not run as root, and there is no user postgres")
            self.owner = {"user": entry.pw_uid, "group": entry.pw_gid, "extra_groups": []}
        self.port = free_port()
        self.url = f"postgresql://{USER}:{PASSWORD}@127.0.0.1:{self.port}"
        # Another user may be unable to reach our own folder for temporary files.
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="tandem-pg-", dir="/tmp" if self.owner else None))
        self.queue = f"postgresql://{USER}@127.0.0.1:{self.port}/postgres?sslmode=verify-full&sslrootcert={self.folder}/ca.crt"

    def run(self, program, *words):
        done = subprocess.run([self.programs / program, *words], cwd=self.folder, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False, env={**os.environ, "HOME": str(self.folder)}, **self.owner)
        if done.returncode != 0:
            log = self.folder / "log"
            raise RuntimeError(f"{program}: {done.stderr}{log.read_text()[-2000:] if log.exists() else ''}")
        return done.stdout

    def sql(self, statement, database="postgres"):
        return self.run("psql", "-XAtc", statement, f"{self.url}/{database}").strip()

    def certificate(self, name, subject, *more):
        self.run(shutil.which("openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc",
                 "-subj", f"/CN={subject}", "-keyout", f"{name}.key", "-out", f"{name}.crt", *more)
        return self.folder / f"{name}.crt"

    def require_tls(self):
        self.certificate("ca", "authority")
        self.certificate("data/server", "127.0.0.1", "-CA", "ca.crt", "-CAkey", "ca.key")
        (self.folder / "data/postgresql.auto.conf").write_text("ssl = on\n")
        (self.folder / "data/pg_hba.conf").write_text("hostssl all all 127.0.0.1/32 scram-sha-256\n")
        passwords = self.folder / "pgpass"
        passwords.touch(0o600)
        passwords.write_text(f"*:{self.port}:*:{USER}:{PASSWORD}\n")
        os.environ["PGPASSFILE"] = str(passwords)

    @contextlib.contextmanager
    def frozen(self):
        """Connections stay open and are accepted, and nothing answers."""
        pids = [(self.folder / "data/postmaster.pid").read_text().split()[0],
                *self.sql("SELECT pid FROM pg_stat_activity WHERE application_name = 'tandem'").split()]
        try:
            for pid in pids:
                os.kill(int(pid), signal.SIGSTOP)
            yield
        finally:
            for pid in pids:
                os.kill(int(pid), signal.SIGCONT)

    def start(self):
        self.run("pg_ctl", "start", "-D", "data", "-l", "log", "-o",
                 f"-h 127.0.0.1 -p {self.port} -k '' {self.settings}")

    def crash(self):
        """No checkpoint: the next start recovers from the log."""
        self.run("pg_ctl", "stop", "-D", "data", "-m", "immediate")

    def __enter__(self):
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # a timeout leaves no server behind
        try:
            (self.folder / "password").write_text(PASSWORD)
            if self.owner:
                for path in (self.folder, self.folder / "password"):
                    os.chown(path, self.owner["user"], self.owner["group"])
            self.run("initdb", "-D", "data", "-U", USER, "--pwfile=password", "--auth=scram-sha-256", "--no-sync",
                     "--no-locale", "--encoding=UTF8")
            if self.tls:
                self.require_tls()
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if (self.folder / "data" / "postmaster.pid").exists():
            self.crash()
        shutil.rmtree(self.folder)


if __name__ == "__main__":
    with Postgres() as server:
        status = subprocess.run(sys.argv[1:], env={**os.environ, "TD_TEST_POSTGRES": server.url}, check=False).returncode
        if "deadlock detected" in (server.folder / "log").read_text(errors="replace"):
            sys.exit("the server found a deadlock")
    sys.exit(status)
