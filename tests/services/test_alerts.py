"""The shipped dashboard and alert rules against the series of a running validator. Usage: test_alerts.py TANDEM"""
import json
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.network import Network
from tests.lib.paths import ROOT, scratch
from tests.lib.prometheus import HAS_PROMETHEUS, NO_PROMETHEUS
from tools.lib.process import run
from tools.lib.waiting import until

BINARY = sys.argv.pop()
MONITORING = ROOT / "docs/monitoring"
RULES = {name: " ".join(body.split()) for name, body in re.findall(
    r"- alert: Tandem(\w+)\n(.*?)\n +labels:", (MONITORING / "alerts.yml").read_text(), re.DOTALL)}
# Minutes. The fault outlasts every window but that of the predictions, which is why those get a slope.
BEGIN, END, LAST = 10, 130, 620


def held(healthy, faulty):
    return f"{healthy}x{BEGIN - 1} {faulty}x{END - BEGIN - 1} {healthy}x{LAST - END}"


def rising(step, start=0):
    return f"{start}x{BEGIN - 1} {start}{step:+}x{END - BEGIN - 1} {start + step * (END - BEGIN - 1)}x{LAST - END}"


def slow(histogram):
    return {f'{histogram}_bucket{{le="{bound}"}}': rising(60) for bound in ("10.000000000", "+Inf")}


ON = held(0, 1)
# For each rule, the series that its fault changes on n0. The others keep the values that the node has shown.
FAULTS = {
    "BlocksStopped": {"head_age_seconds": held(1, 60)},
    "NodeBehind": {"head_age_seconds": held(1, 60)},
    "NodeSyncing": {"syncing": ON},
    "QuorumLost": {"quorum_margin": held(1, -1), "head_age_seconds": held(1, 60)},
    "QuorumThin": {"quorum_margin": held(1, 0), "quorum_margin_max": held(1, 1)},
    "ExecutionBehind": {"final_height": held(100, 104), "head_height": held(100, 100)},
    "HeightsDiffer": {"head_height": held(10**6, 0)},
    "RoundsTimeOut": {'round_changes_total{reason="timeout"}': rising(20)},
    "LeaderSlotsMissed": {"missed_leader_slots_total": rising(1)},
    "NotSigning": {'duty{state="not_signing"}': ON},
    "NotInSet": {'duty{state="not_in_set"}': ON},
    "Equivocation": {"equivocations_seen_total": rising(1)},
    "SignatureRefused": {'sign_refused_total{reason="conflict"}': rising(1)},
    "CommitsSlow": slow("commit_latency_seconds"),
    "SignerAway": {"remote_signer_attached": held(1, 0)},
    "DiskLow": {"disk_free_bytes": held(10**11, 10**9)},
    "DiskFillsUp": {"disk_free_bytes": rising(-5 * 10**8, 10**11)},
    "FsyncSlow": slow("db_fsync_seconds"),
    "ClockOff": {"clock_skew_seconds": held(0, -2)},
    "NoPeers": {'peers{dir="in"}': held(1, 0), 'peers{dir="out"}': held(1, 0)},
    "RelayDown": {"p2p_relay_silence_seconds": held(0, 60)},
    "FramesRejected": {'p2p_frames_rejected_total{reason="frame"}': rising(120)},
    "FaultsActive": {'fault_active{kind="disk"}': ON},
    "L1OriginOld": {"l1_origin_age_seconds": held(60, 2000)},
    "L1OriginExpiring": {"l1_origin_age_seconds": held(60, 8000)},
    "L1Unreadable": {"l1_read_blocked": ON},
    "L1EndpointDown": {"l1_endpoint_up": held(1, 0)},
    "SettlementBlocked": {"l1_settle_blocked": ON},
    "L1BalanceLow": {"l1_balance_ether": held(5, 0.1)},
    "L1BalanceRunsOut": {"l1_balance_ether": rising(-1, 200)},
    "L1Silent": {"l1_head_age_seconds": held(1, 600)},
    "BatchesWait": {"l1_batch_lag": ON},
    "ProofsLag": {"proof_delay_seconds": held(0, 4000)},
    "BacklogHigh": {"backlog_units": held(0, 10**6), "backlog_bound_units": held(10**6, 10**6),
                    "proving_capacity": held(1, 1)},
    "BacklogBlocked": {"backlog_blocked": ON},
    "MempoolPaused": {"mempool_paused": ON},
    "L1EndpointLies": {'l1_endpoint_troubles_total{reason="outvoted"}': rising(2)},
    "Frozen": {"council_frozen": ON},
    "FaultStands": {"fault_stands": ON},
    "BatchUnprovable": {"batch_unprovable": ON},
    "Escape": {"escape_open": ON},
    "UpgradePending": {"pending_upgrades": ON},
    "Envelopes": {"envelope_key_faulty": ON},
}
OF_TARGETS = {"NodeDown", "NodeFlaps", "NodeUnlisted", "NotScraped"}
# Only a node with a remote signer has it, and tests/node/test_remote_signer.py reads it from one.
REMOTE = 'tandem_remote_signer_attached 1\n'


def metrics_in(text):
    return set(re.findall(r"\btandem_[a-z0-9_]+", text))


def series_of(page):
    """Each sample's name, labels and value."""
    return re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", page, re.MULTILINE)


def at(instance, name, labels, values):
    return {"series": f'{name}{{job="nodes",instance="{instance}",{labels}}}', "values": values}


def firing(alert, minute, *instances):
    return {"expr": f'count by (instance) (ALERTS{{alertname="Tandem{alert}",alertstate="firing"}}) > bool 0',
            "eval_time": f"{minute}m",
            "exp_samples": [{"labels": f'{{instance="{one}"}}' if one else "{}", "value": 1} for one in instances]}


class Monitoring(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.named = metrics_in(" ".join(RULES.values()) + (MONITORING / "grafana.json").read_text())
        with Network(BINARY) as net:
            net.up("--prover", "mock", "--filler", "off", "--faults", waits=True)
            net.restart_node(0, "--p2p.relays=127.0.0.2")
            for series in 'total{result="made"}', 'proposals_total{result="received"}', "p2p_rtt_seconds_count":
                until(series, lambda: re.search(f"{series} [1-9]", net.page("/metrics")[1]))
            for method in "no.such", 'a"} 1\nforged{b="':
                net.l2.reply(method)

            def whole():
                net.height()  # so that a method has been called
                cls.page = net.page("/metrics")[1] + REMOTE
                return cls.named <= {name for name, _, _ in series_of(cls.page)}
            try:
                until("the node exports every metric that is named", whole, 60)
            except AssertionError:
                pass  # the first test names them
        cls.series = series_of(cls.page)

    def test_a_node_exports_every_metric_that_is_named(self):
        self.assertEqual(self.named - {name for name, _, _ in self.series}, set())

    def test_the_counters_of_a_working_validator_move(self):
        values = {f"{name}{{{labels}}}": float(value) for name, labels, value in self.series}
        for series in ('votes_total{result="cast"}', 'votes_total{result="received"}', 'proposals_total{result="made"}',
                       'proposals_total{result="received"}', "p2p_rtt_seconds_count{}",
                       'rpc_request_seconds_count{method="eth_blockNumber"}'):
            self.assertGreater(values[f"tandem_{series}"], 0, series)

    def test_each_alert_names_a_section_of_the_manual(self):
        for rules in MONITORING.glob("alerts*.yml"):
            for rule in rules.read_text().split("- alert: ")[1:]:
                page, anchor = re.search(r"runbook: (\S+)#(\S+)", rule).groups()
                headings = re.findall(r"^#+ (.*)", (ROOT / page).read_text().lower(), re.MULTILINE)
                self.assertIn(anchor, [re.sub(r"[^\w -]", "", one).replace(" ", "-") for one in headings], rule)

    def test_clients_choose_no_label(self):
        self.assertNotRegex(self.page, r"no\.such|forged")

    def promtool(self, tests):
        if not HAS_PROMETHEUS:
            self.skipTest(NO_PROMETHEUS)
        with scratch() as folder:
            (folder / "tests.yml").write_text(json.dumps({"rule_files": [str(MONITORING / "alerts.yml")],
                                                          "evaluation_interval": "5m", "tests": tests}))
            self.assertIn("SUCCESS", run("promtool", "test", "rules", folder / "tests.yml").text())

    def inputs(self, alert):
        """n0 has the fault. `same` is a healthy node of its chain, and `other` one of a chain far ahead."""
        unused, found = set(FAULTS[alert]), []
        for name, labels, value in self.series:
            if name not in metrics_in(RULES[alert]):
                continue
            changes = [key for key in FAULTS[alert] if f"tandem_{key.partition('{')[0]}" == name
                       and key.partition("{")[2].rstrip("}") in labels]
            unused -= set(changes)
            values = FAULTS[alert][changes[0]] if changes else f"{value}x{LAST}"
            healthy = f"{values.partition('x')[0]}x{LAST}"
            found.append(at("n0", name, labels, values))
            found.append(at("other", name, labels.replace('chain_id="', 'chain_id="9'),
                            f"{10**9}x{LAST}" if name == "tandem_head_height" else healthy))
            if alert != "BlocksStopped":
                found.append(at("same", name, labels, healthy))
        self.assertFalse(unused, f"{alert}: the node exports no such series")
        return found

    def test_each_rule_fires_names_its_node_and_ends_with_its_fault(self):
        self.assertEqual(set(RULES), FAULTS.keys() | OF_TARGETS | {"ProofsStopped"})
        self.promtool([{"name": alert, "interval": "1m", "input_series": self.inputs(alert),
                        "promql_expr_test": [firing(alert, BEGIN - 5), firing(alert, END - 5, "n0"),
                                             firing(alert, LAST)]}
                       for alert in FAULTS])

    def test_a_standby_fires_no_alert(self):
        standby = [at("n0", "tandem_duty", 'state="standby"', f"1x{LAST}"),
                   at("n0", "tandem_remote_signer_attached", "", f"0x{LAST}")]
        self.promtool([{"interval": "1m", "promql_expr_test": [firing(alert, END - 5)],
                        "input_series": standby + [one for one in self.inputs(alert)
                                                   if not re.search("duty|signer", one["series"])]}
                       for alert in ("SignerAway", "LeaderSlotsMissed")])

    def test_a_node_that_gets_blocks_from_few_peers_reports_no_lost_quorum(self):
        self.promtool([{"interval": "1m", "promql_expr_test": [firing("QuorumLost", END - 5)],
                        "input_series": [at("n0", "tandem_quorum_margin", "", held(1, -1)),
                                         at("n0", "tandem_peers", "", f"1x{LAST}"),
                                         at("n0", "tandem_head_age_seconds", "", f"1x{LAST}")]}])

    def test_a_fast_chain_whose_nodes_are_scraped_seconds_apart_is_healthy(self):
        """It makes 100 blocks a second. Only `stuck` has a fault."""
        def node(name, heights):
            return [at(name, "tandem_head_height", "", heights), at(name, "tandem_peers", "", f"3x{LAST}"),
                    at(name, "tandem_chain_info", 'chain_id="1"', f"1x{LAST}")]
        series = [*node("n0", f"60000+6000x{LAST}"), *node("n1", f"61400+6000x{LAST}"),
                  *node("stuck", f"60000+6000x{END} {60000 + 6000 * END}x{LAST - END}")]
        self.promtool([{"interval": "1m", "input_series": series, "promql_expr_test": [
            firing("HeightsDiffer", END - 5), firing("HeightsDiffer", END + 15, "stuck")]}])

    def test_an_idle_chains_blocks_may_wait_eleven_hours_for_a_proof(self):
        series = [at(name, "tandem_head_height", "", "0+300x300") for name in ("idle", "stuck")]
        series += [at("idle", "tandem_safe_height", "", "0x131 38000x131 77000x36"),
                   at("stuck", "tandem_safe_height", "", "0x200 60000x99")]
        self.promtool([{"interval": "5m", "input_series": series, "promql_expr_test": [
            firing("ProofsStopped", 13 * 60), firing("ProofsStopped", 15 * 60, "stuck"),
            firing("ProofsStopped", 21 * 60 + 50)]}])

    def test_a_node_is_down_until_it_answers_and_nothing_scraped_is_no_good_news(self):
        days = 3 * 24 * 12  # in steps of five minutes
        self.promtool([
            {"interval": "5m",
             "input_series": [at("n0", "tandem_build_info", "", f"1x1 stale _x{days} 1x9"),
                              at("n0", "up", "", f"1x1 0x{days} 1x9"), at("printer", "up", "", f"0x{days}"),
                              at("n1", "tandem_build_info", "", "1x1 stale"), at("n1", "up", "", "1x1 stale")],
             "promql_expr_test": [firing("NodeDown", 5), firing("NodeDown", 5 * days, "n0"),
                                  firing("NodeDown", 5 * days + 30), firing("NodeUnlisted", 30, "n1"),
                                  firing("NotScraped", 5), firing("NotScraped", 30, "")]},
            {"interval": "1m",
             "input_series": [at("looping", "tandem_build_info", "", "1 stale " * 10 + "1x30"),
                              at("looping", "up", "", "1 0 " * 10 + "1x30"),
                              at("replaced", "tandem_build_info", "", "1x5 stale"), at("replaced", "up", "", "1x50")],
             "promql_expr_test": [firing("NodeFlaps", 15, "looping"), firing("NodeFlaps", 45),
                                  firing("NodeDown", 45, "replaced")]}])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
