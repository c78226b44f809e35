"""A Prometheus on 127.0.0.1."""
import json
import shutil
import urllib.parse

from tests.lib.ports import free_address
from tests.lib.process import Process
from tests.lib.rpc import fetch

NO_PROMETHEUS = "no Prometheus here (tools/deps.sh fleet)"
HAS_PROMETHEUS = bool(shutil.which("prometheus") and shutil.which("promtool"))


class Prometheus(Process):
    """Scrapes the targets every two seconds, until its context ends. Its files are in `folder`."""

    def __init__(self, folder, rules, targets):
        self.address, self.targets = free_address(), folder / "targets.json"
        self.scrape(targets)
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "2s", "evaluation_interval": "1s"}, "rule_files": [str(rules)],
            "scrape_configs": [{"job_name": "nodes", "file_sd_configs": [{"files": [str(self.targets)]}]}]}))
        super().__init__("prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb",
                         f"--web.listen-address={self.address}")
        self.says("ready to receive")

    def scrape(self, targets):
        self.targets.write_text(json.dumps([{"targets": list(targets)}]))

    def query(self, text):
        answer = fetch(f"http://{self.address}/api/v1/query?query={urllib.parse.quote(text)}")
        return json.loads(answer)["data"]["result"]
