#!/usr/bin/env python3
"""How a node serves the portal. tests/testnet/portal_walk.py uses it.  Usage: test_portal.py TANDEM"""
import json
import shutil
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import scratch

TANDEM = sys.argv.pop()


class Serving(unittest.TestCase):
    def test_the_page_needs_the_option_and_the_file(self):
        folder = self.enterContext(scratch())
        net = self.enterContext(Network(shutil.copy(TANDEM, folder)))
        net.make_homes("-n", 1)
        options = net.home() / "tandem.toml"
        options.write_text(options.read_text().replace("[portal]\nenabled = true\n", ""))
        with net.start_node(0) as node:
            node.until("it serves", net.node_status)
            self.assertEqual([net.page(path)[0] for path in ("/portal", "/portal.json")], [404, 404])
        node = net.start_node(0, "--portal.enabled=true", "--portal.tokens", 'a"b,c')
        node.until("it serves", net.node_status)
        self.assertEqual(json.loads(net.page("/portal.json")[1]), {
            "rpc": str(net.l2), "l1Rpc": "", "destinations": [], "tokens": ['a"b', "c"], "development": True})
        self.assertRegex(str(net.page("/portal")), "503.*make portal")
        (folder / "portal.html").write_text("<p>")
        self.assertEqual(net.page("/portal"), (200, "<p>"))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
