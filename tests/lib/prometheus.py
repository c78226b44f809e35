"""A Prometheus on 127.0.0.1."""
import json
import re
import shutil
import urllib.parse

from tools.lib.ports import free_address
from tools.lib.process import Process
from tools.lib.rpc import fetch

NO_PROMETHEUS = "no Prometheus here (tools/deps.sh fleet)"
HAS_PROMETHEUS = bool(shutil.which("prometheus") and shutil.which("promtool"))
UNITS_S = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def shortened(rules):
    """With a tenth of each duration."""
    def tenth(match):
        return f"{match[1]}{max(int(match[2]) * UNITS_S[match[3]] // 10, 6)}s"
    return re.sub(r"(for: |offset |\[)(\d+)([smhd])", tenth, rules).replace("seconds > 300", "seconds > 30")


def query(address, text):
    return json.loads(fetch(f"http://{address}/api/v1/query?query={urllib.parse.quote(text)}"))["data"]["result"]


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
        return query(self.address, text)
