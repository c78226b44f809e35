#!/usr/bin/env python3
"""Every lint gate bites. Method: a clean miniature tree passes all gates; then one violation at a
time is planted in a copy, and the named gate must fail on it, at the planted file, while the clean
tree's files stay unblamed.
Usage: PYTHONPATH=.:tools/lint test_gates.py"""
import contextlib
import io
import pathlib
import re
import shutil
import sys
import tempfile
import unittest
from unittest import mock

import new_code
import run
import versions
from tests.lib.counted import run_counted
from tests.lib.paths import ROOT
from tree import Skip, Tree

CLEAN = {
    "base/core/types.h": "#pragma once\n#include <stdint.h>\n\nstruct td_hash {\n    uint8_t bytes[32];\n};\n",
    "base/core/assert.h": '#pragma once\n#include <stdio.h>\n#include <stdlib.h>\n\n#define TD_ASSERT(c)'
                          ' ((c) ? (void)0 : abort())\n',
    "base/host/secp.c": '#include <secp256k1.h>\n#include <stdlib.h>\n\n#include "base/core/types.h"\n',
    "consensus/votes.h": '#pragma once\n#include "base/core/types.h"\n\n/* [P-4.2] malloc, time() and 1.5'
                         ' in a comment are no use of them. */\nint bft_votes(void);\n',
    "consensus/votes.c": '#include "consensus/votes.h"\n\n/* [P-4, P-4.2] */\nint bft_votes(void)\n{\n'
                         '    return 0x1e5 > 3;\n}\n',
    "consensus/votes_internal.h": "#pragma once\n",
    "executor/witness.h": '#pragma once\n#include "base/core/types.h"\n',
    "storage/blocks.c": '#include <sqlite3.h>\n\n#include "base/core/types.h"\n',
    "p2p/frames.c": '#include <event2/event.h>\n#include <sodium.h>\n\n#include "base/host/log.h"\n',
    "prover/prove.c": '#include "executor/rv32/decode.h"\n#include "executor/witness.h"\n',
    "cli/main.c": '#include "consensus/votes.h"\n#include "sim/sim.h"\n#include "storage/blocks.h"\n'
                   '#include "td_version.h"\n#include "testnet/testnet.h"\n',
    "chain/meson.build": "foreach folder : [\n  'state',\n  'genesis', 'batch',\n  'blocks',\n]\n",
    "cli/meson.build": "foreach folder : [\n  'doctor',\n]\n",
    "cli/db.c": '#include "cli/db_internal.h"\n#include "cli/doctor/doctor.h"\n#include "common/codes.h"\n',
    "cli/legacy/db.c": '#include "cli/legacy/db.h"\n\n#include "cli/db_internal.h"\n#include "cli/doctor/doctor.h"\n',
    "settlement/abi/contracts.abi": "error BadProof()\n",
    "cli/claim.c": '#define USUAL "BadProof|BadProof"\n#define TYPE "Register(address owner)" /* "f()" */\n',
    "testnet/up.c": '#include "common/exit_codes.h"\n',
    "tests/consensus/test_votes.c":
        '#include <criterion/criterion.h>\n#include <sqlite3.h>\n\n#include "consensus/votes.h"\n#include'
        ' "consensus/votes_internal.h"\n\nstatic void holds(void)\n{\n    cr_assert_eq(bft_votes(), 1);\n}\n'
        '\nTest(votes, direct)\n{\n    cr_expect(bft_votes() == 1);\n}\n\nTest(votes, by_helper)\n{\n'
        '    holds();\n}\n\nTest(votes, aborts, .signal = 6)\n{\n    bft_votes();\n}\n',
    "tests/lint/test_tool.py": "class T:\n    def test_it(self):\n        self.assertTrue(1)\n",
    "tools/lib/rpc.py": 'REQUEST = {"jsonrpc": "2.0"}\n',
    "docs/internals/protocol.md": "# Protocol\n\n## Votes\n\n[P-4.2] A vote counts once.\n\nSee [P-4.2].\n",
    "docs/style.md": "# Style\n\nCitations look like [P-x.y]. See [the protocol](internals/protocol.md#votes).\n",
    "README.md": "# Tandem\n\nRead [the style](docs/style.md) or [below](#more) and `[no](link.md)`.\n\n## More\n",
    "docs/reference/figures.json": '{"proof_s": 0.23, "transfers": 1428}',
    "docs/speed.md": "# Speed\n\n8.7<!--=2/proof_s-->, 1,428<!--=transfers-->, 330<!--=transfers*proof_s-->\n",
    "common/codes.h": "#pragma once\n\nenum node_code {\n    NODE_T_DISK = 1201,\n    NODE_T_CLOCK = 1202,\n};\n",
    "common/exit_codes.h": "#pragma once\n\nenum node_exit {\n    NODE_EXIT_OK = 0,\n    NODE_EXIT_USAGE = 64,\n};\n",
    "node/log.c": 'void f(void)\n{\n    stop(s, NODE_T_DISK, "disk");\n    td_log_put(l, &(struct td_log_event){.level'
                  ' = TD_LOG_WARN, .code = NODE_T_CLOCK});\n    TD_LOG(l, TD_LOG_INFO, "node", "fine");\n}\n',
    "docs/reference/codes.md": "# Codes\n\n| 0 | done |\n| 64 | usage |\n\n| T1201 | disk |\n\n- **T1202** clock\n",
    "packaging/tandem.1.in": "0\tsuccess\n64\tusage\n",
    ".clang-format": (ROOT / ".clang-format").read_text(),
    "package-lock.json": '{"packages": {"node_modules/x": {"version": "1.0.0"}}}\n',
}

# gate, planted file, its text (None: append to the clean file what follows)
PLANTED = {
    "path_insert": ("harness", "tests/cli/bad.py", 'import sys\nsys.path.insert(0, "..")\n'),
    "path_slice": ("harness", "tools/bad.py", 'import sys\nsys.path[:0] = [".."]\n'),
    "site_folder": ("harness", "tests/lib/bad.py", 'import site\nsite.addsitedir("..")\n'),
    "another_client": ("harness", "tests/cli/bad.py", 'BODY = {"jsonrpc": "2.0", "method": "eth_chainId"}\n'),
    "helper_of_a_test": ("harness", "tests/cli/bad.py", "from tests.lint.test_tool import T\n"),
    "neighbouring_test": ("harness", "tests/lint/bad.py", "import test_tool\n"),
    "another_folder": ("harness", "tests/cli/bad.py", "from tests.advice.shell import Operator\n"),
    "another_folder_by_dots": ("harness", "tests/cli/bad.py", "def late():\n    from ..advice import shell\n"),
    "library_uses_a_folder": ("harness", "tests/lib/bad.py", "import os, tests.bench.figures\n"),
    "another_walk": ("harness", "tests/testnet/bad.py", "from tests.testnet import eras\n"),
    "walk_in_its_folder": ("harness", "tests/tools/bad.py", "from . import exchange_walk\n"),
    "module_that_has_left": ("harness", "tests/cli/bad.py", "from tests.lib.rpc import Client\n"),
    "product_starts_a_test_file": ("harness", "testnet/bad.c", 'char path[] = "tests/hardhat/serve.mjs";\n'),
    "product_starts_a_test_module": ("harness", "testnet/bad.c", 'char words[] = "python3 -m tests.lib.geth";\n'),
    "product_imports_a_test_module": ("harness", "testnet/l1/bad.py", "from tests.lib import paths\n"),
    # layers: upward, sideways, to the binary, foreign headers, internals, and ways round the table
    "consensus_includes_storage": ("layers", "consensus/bad.c", '#include "storage/blocks.h"\n'),
    "consensus_includes_base_host": ("layers", "consensus/bad.c", '#include "base/host/log.h"\n'),
    "base_core_includes_base_host": ("layers", "base/core/bad.c", '#include "base/host/log.h"\n'),
    "base_core_includes_consensus": ("layers", "base/core/bad.c", '#include "consensus/votes.h"\n'),
    "base_top_level_is_core": ("layers", "base/bad.h", '#include "base/host/log.h"\n'),
    "siblings_never_meet": ("layers", "storage/bad.c", '#include "p2p/frames.h"\n'),
    "settlement_includes_prover": ("layers", "settlement/bad.c", '#include "prover/prove.h"\n'),
    "prover_includes_executor_inside": ("layers", "prover/bad.c", '#include "executor/block.h"\n'),
    "executor_includes_prover": ("layers", "executor/bad.c", '#include "prover/prove.h"\n'),
    "executor_guest_includes_consensus": ("layers", "executor/guest/bad.c", '#include "consensus/votes.h"\n'),
    "storage_includes_node": ("layers", "storage/bad.c", '#include "common/exit_codes.h"\n'),
    "testnet_includes_storage": ("layers", "testnet/bad.c", '#include "storage/blocks.h"\n'),
    "core_includes_tests": ("layers", "consensus/bad.c", '#include "sim/sim.h"\n'),
    "main_includes_sim_inside": ("layers", "cli/main.c", '#include "sim/network.h"\n'),
    "main_includes_testnet_inside": ("layers", "cli/main.c", '#include "testnet/network.h"\n'),
    "command_includes_testnet": ("layers", "cli/bad.c", '#include "testnet/testnet.h"\n'),
    **{f"{low}_includes_{high}": ("layers", f"{low}/bad.c", f'#include "{high}/good.h"\n')
       for low, high in zip(["common", "chain", "home", "l1", "node", "services"],
                            ["chain", "home", "l1", "node", "services", "cli"])},
    "folder_includes_upward": ("layers", "chain/state/bad.c", '#include "chain/blocks/chain.h"\n'),
    "folder_includes_upward_in_angles": ("layers", "chain/state/bad.c", "#include <chain/blocks/chain.h>\n"),
    "folder_includes_sideways": ("layers", "chain/batch/bad.c", '#include "chain/genesis/genesis.h"\n'),
    "folder_without_a_row": ("layers", "chain/extra/bad.c", '#include "common/codes.h"\n'),
    "folder_includes_a_command": ("layers", "cli/doctor/bad.c", '#include "cli/db.h"\n'),
    "folder_includes_an_old_command": ("layers", "cli/doctor/bad.c", '#include "cli/legacy/db.h"\n'),
    "legacy_includes_upward": ("layers", "chain/state/legacy/bad.c", '#include "chain/blocks/chain.h"\n'),
    "internal_header_leaves_its_folder": ("layers", "chain/blocks/bad.c", '#include "chain/state/state_internal.h"\n'),
    "top_header_includes_a_folder": ("layers", "chain/bad.h", '#include "chain/state/state.h"\n'),
    "event2_outside_p2p": ("layers", "storage/bad.c", "#include <event2/event.h>\n"),
    "sqlite_outside_storage": ("layers", "node/bad.c", "#include <sqlite3.h>\n"),
    "libpq_outside_storage": ("layers", "prover/bad.c", "#include <libpq-fe.h>\n"),
    "curl_outside_common_http": ("layers", "settlement/bad.c", "#include <curl/curl.h>\n"),
    "settlement_includes_common": ("layers", "settlement/bad.c", '#include "common/exit_codes.h"\n'),
    "common_includes_settlement": ("layers", "common/bad.c", '#include "settlement/client/rpc.h"\n'),
    "common_includes_executor": ("layers", "common/bad.c", '#include "executor/u256.h"\n'),
    "common_includes_a_witness": ("layers", "common/bad.c", '#include "executor/witness.h"\n'),
    "exit_code_in_l1": ("layers", "l1/bad.c", "int code = NODE_EXIT_USAGE;\n"),
    "command_error_in_l1": ("layers", "l1/bad.c", 'int code = node_cli_fail(cli, err, 1, "no");\n'),
    "error_stream_in_l1": ("layers", "l1/bad.h", "void f(FILE *out, FILE *err);\n"),
    "standard_error_in_l1": ("layers", "l1/bad.c", 'int n = fputs("no", stderr);\n'),
    "secp256k1_outside_base_host": ("layers", "p2p/bad.c", "#include <secp256k1_recovery.h>\n"),
    "sodium_outside_base_and_p2p": ("layers", "storage/bad.c", "#include <sodium.h>\n"),
    "cuda_outside_prover_cuda": ("layers", "prover/bad.c", "#include <cuda_runtime.h>\n"),
    "internal_header_crosses": ("layers", "node/bad.c", '#include "consensus/votes_internal.h"\n'),
    "internal_header_crosses_in_tests": ("layers", "tests/sim/bad.c", '#include "consensus/votes_internal.h"\n'),
    "include_without_module": ("layers", "consensus/bad.c", '#include "blocks.h"\n'),
    "include_by_dots": ("layers", "consensus/bad.c", '#include "consensus/../storage/blocks.h"\n'),
    "include_in_angles": ("layers", "consensus/bad.c", "#  include <storage/blocks.h>\n"),
    "include_computed": ("layers", "consensus/bad.c", "#include HEADER\n"),
    "include_next": ("layers", "consensus/bad.c", "#include_next <stdint.h>\n"),
    "module_without_a_row": ("layers", "extra/bad.c", "int x;\n"),
    # versions
    "version_below": ("versions", "node/bad.c", "int f(void) { return s->final_version < 2u; }\n"),
    "version_of_a_call": ("versions", "chain/bad.h", "#define OLD(c) (exec_cursor_version(of(c)) == 1)\n"),
    "version_on_the_right": ("versions", "executor/bad.c", "int f(void) { return 3 <= r->header.version; }\n"),
    "version_across_lines": ("versions", "l1/bad.c", "int old = b[i].closed.version !=\n    0x02;\n"),
    "version_minus_one": ("versions", "node/bad.c", "int newer = env->upgrades > 0;\n"),
    "version_beside_another_format": ("versions", "cli/governance/tee.c", "int old = genesis.version == 1;\n"),
    "legacy_in_a_name_only": ("versions", "node/legacy.c", "int old = version == 1;\n"),
    # signatures
    "getter_by_hand": ("signatures", "l1/bad.h", '#define F "epochs()"\n'),
    "event_by_hand": ("signatures", "cli/bad.c", 'char e[] = "Staked(address,uint256)";\n'),
    "struct_by_hand": ("signatures", "services/bad.h", 'char f[] = "prove((uint64,bytes32))";\n'),
    "unknown_error": ("signatures", "cli/bad.c", 'int f(void) { return l1_revert_is(r, "Gone"); }\n'),
    "unknown_error_in_a_list": ("signatures", "cli/bad.c", '#define USUAL "BadProof|Gone"\n'),
    # purity
    "heap": ("purity", "consensus/bad.c", "void *f(void) { return malloc(3); }\n"),
    "heap_by_pointer": ("purity", "consensus/bad.c", "void *(*f)(unsigned long) = calloc;\n"),
    "realloc": ("purity", "base/core/bad.c", "void f(void *p) { p = realloc(p, 1); }\n"),
    "free": ("purity", "executor/bad.c", "void f(void *p) { free (p); }\n"),
    "wall_clock": ("purity", "consensus/bad.c", "long f(void) { return time(0); }\n"),
    "clock_gettime": ("purity", "base/core/bad.c", "void f(void) { clock_gettime(0, 0); }\n"),
    "threads": ("purity", "consensus/bad.c", "void f(void) { pthread_mutex_lock(0); }\n"),
    "printing": ("purity", "consensus/bad.c", 'void f(void) { snprintf(0, 0, "x"); }\n'),
    "loose_alias": ("purity", "executor/bad.c", "int f(const int __attribute__((may_alias)) *p);\n"),
    "float_type": ("purity", "executor/bad.c", "static float x;\n"),
    "double_type": ("purity", "consensus/bad.c", "static long double x;\n"),
    "float_constant": ("purity", "consensus/bad.c", "int f(int a) { return a > 1e3; }\n"),
    "impure_header": ("purity", "consensus/bad.c", "#include <unistd.h>\n"),
    "clock_in_the_outbox": ("purity", "settlement/client/outbox.c", "long f(void) { return time(0); }\n"),
    "pure_top_level_of_base": ("purity", "base/bad.c", "void *f(void) { return malloc(3); }\n"),
    # format, spelling
    "badly_formatted": ("format", "consensus/bad.c", "int  f( void ){return 1;}\n"),
    "badly_formatted_after_a_long_table": (
        "format", "consensus/bad.c", "/* clang-format off */\n" + "int  a;\n" * 200 + "/* clang-format on */\nint  b;\n"),
    "misspelt_comment": ("spelling", "consensus/bad.c", "/* We re" + "cieve it. */\n"),
    "misspelt_prose": ("spelling", "docs/bad.md", "# Bad\n\nThis is oc" + "cured.\n"),
    # citations
    "unknown_section": ("citations", "consensus/bad.c", "/* [P-4.9] */\n"),
    "unknown_chapter": ("citations", "consensus/bad.c", "/* [P-9] */\n"),
    "unknown_in_list": ("citations", "consensus/bad.c", "/* [P-4.2, P-7.1] */\n"),
    "unknown_end_of_range": ("citations", "consensus/bad.c", "/* [P-4.2 .. P-5.1] */\n"),
    "malformed_citation": ("citations", "consensus/bad.c", "/* [P-4.2b] */\n"),
    "form_in_code": ("citations", "consensus/bad.c", "/* [P-x.y] */\n"),
    "unknown_in_prose": ("citations", "docs/bad.md", "# Bad\n\nBy [P-1.1].\n"),
    "duplicate_section": ("citations", "docs/internals/protocol.md", "# P\n\n[P-4.2] One.\n\n- **[P-4.2]** Two.\n"),
    "section_in_both_files": ("citations", "docs/internals/protocol-messages.md", "# M\n\n[P-4.2] Again.\n"),
    # length
    "long_file": ("length", "consensus/bad.c", "int x;\n" * 1001),
    "long_line": ("width", "docs/bad.md", "# Bad\n\n" + "x" * 121 + "\n"),
    "continued_table_row": ("width", "docs/bad.md", "# Bad\n\n| a | b |\n| --- | --- |\n| c | d |\n| | e |\n"),
    "long_with_false_generator": ("length", "consensus/bad.c",
                                  "/* Generated by tools/nowhere.py */\n" + "int x;\n" * 1001),
    # figures
    "stale_figure": ("figures", "docs/bad.md", "# Bad\n\n8.6<!--=2/proof_s--> a second\n"),
    "unknown_figure": ("figures", "docs/bad.md", "# Bad\n\n8.6<!--=rate--> a second\n"),
    "unused_figure": ("figures", "docs/reference/figures.json", '{"proof_s": 0.23, "transfers": 1428, "rate": 1}'),
    # metrics
    "unlisted_metric": ("metrics", "node/ops/metrics.c", 'void f(void)\n{\n    one(t, "new", "gauge");\n}\n'),
    # replay
    "cycle_counter": ("replay", "node/bad.c", "long f(void)\n{\n    return __rdtsc();\n}\n"),
    "hardware_random": ("replay", "node/bad.c", 'void f(void)\n{\n    __asm__("rdrand %rax");\n}\n'),
    "empty_wait": ("replay", "node/bad.c", "void f(void)\n{\n    while (!atomic_load(&done))\n        ;\n}\n"),
    "spin_lock": ("replay", "node/bad.c", "void f(void)\n{\n    pthread_spin_lock(&lock);\n}\n"),
    # asserts
    "case_without_assertion": ("asserts", "tests/consensus/test_bad.c", "Test(a, b)\n{\n    bft_votes();\n}\n"),
    "case_asserting_in_comment": ("asserts", "tests/consensus/test_bad.c",
                                  "Test(a, b)\n{\n    /* cr_assert(1); */\n}\n"),
    "second_case_without": ("asserts", "tests/consensus/test_bad.c",
                            "Test(a, b)\n{\n    cr_assert(1);\n}\n\nTest(a, c)\n{\n    bft_votes();\n}\n"),
    "helper_without": ("asserts", "tests/consensus/test_bad.c",
                       "static void holds_not(void)\n{\n}\n\nTest(a, c)\n{\n    holds_not();\n}\n"),
    "plain_main_without": ("asserts", "tests/consensus/test_bad.c", "int main(void)\n{\n    return 0;\n}\n"),
    "python_without": ("asserts", "tests/lint/test_bad.py", "def test_x():\n    print(1)\n"),
    # paths
    "work_folder": ("paths", "tools/bad.sh", "cat /wo" "rk/main/x\n"),
    "root_folder": ("paths", "docs/bad.md", "# Bad\n\nSee /roo" "t/x/.\n"),
    "home_folder": ("paths", "consensus/bad.c", '#define P "/ho' 'me/alice/x"\n'),
    "download_host": ("paths", "tools/bad.sh", "get https:/" "/registry.example.org/x\n"),
    "resolved_in_lock": ("paths", "package-lock.json", '{"resolved": "https:/' '/example.org/x.tgz"}\n'),
    # links
    "dead_link": ("links", "docs/bad.md", "# Bad\n\n[x](nowhere.md)\n"),
    "generated_page": ("links", "docs/bad.md", "# Bad\n\n[x](reference/commands.md)\n"),
    "dead_link_over_two_lines": ("links", "docs/bad.md", "# Bad\n\n[x\ny](nowhere.md)\n"),
    "dead_anchor": ("links", "docs/bad.md", "# Bad\n\n[x](style.md#nothing)\n"),
    "dead_reference": ("links", "docs/bad.md", "# Bad\n\n[x]\n\n[x]: nowhere.md\n"),
    "link_out_of_tree": ("links", "docs/bad.md", "# Bad\n\n[x](../../README.md)\n"),
    # codes
    "code_without_row": ("codes", "node/bad.h", "enum e {\n    NODE_T_NEW = 1203,\n};\nint x = NODE_T_NEW;\n"),
    "code_number_twice": ("codes", "p2p/bad.h", "enum e {\n    P2P_T_NEW = 1201,\n};\nint x = P2P_T_NEW;\n"),
    "code_of_five_digits": ("codes", "p2p/bad.h", "enum e {\n    P2P_T_NEW = 12011,\n};\nint x = P2P_T_NEW;\n"),
    "code_logged_twice": ("codes", "p2p/bad.c", "void g(void)\n{\n    stop(s, NODE_T_DISK, 0);\n}\n"),
    "code_never_logged": ("codes", "common/codes.h", "enum e {\n    NODE_T_DISK = 1201,\n    NODE_T_CLOCK = 1202,\n"
                          "    NODE_T_GONE = 1203,\n};\n"),
    "row_without_code": ("codes", "docs/reference/codes.md", "| 0 | a |\n| 64 | b |\n| T1201 | c |\n| T1202 | d |\n| T1203 | e |\n"),
    "row_missing": ("codes", "docs/reference/codes.md", "| 0 | a |\n| 64 | b |\n| T1201 | c |\n"),
    "row_twice": ("codes", "docs/reference/codes.md", "| 0 | a |\n| 64 | b |\n| T1201 | c |\n| T1202 | d |\n| T1202 | e |\n"),
    "exit_code_without_row": ("codes", "docs/reference/codes.md", "| 0 | a |\n| T1201 | c |\n| T1202 | d |\n"),
    "exit_row_without_code": ("codes", "docs/reference/codes.md", "| 0 | a |\n| 64 | b |\n| 65 | x |\n| T1201 | c |\n| T1202 | d |\n"),
    "exit_code_not_in_manual": ("codes", "packaging/tandem.1.in", "0\tsuccess\n"),
    "bare_number_in_event": ("codes", "node/bad.c", "struct td_log_event e = {.level = TD_LOG_WARN, .code = 1201};\n"),
    "bare_number_behind_cast": ("codes", "node/bad.c", "struct td_log_event e = {.code = (uint16_t)(1201u + i)};\n"),
    "bare_number_in_stop": ("codes", "node/bad.c", 'void g(void)\n{\n    shell_stop(s, 70, 1201, "x", "y");\n}\n'),
    "warning_without_code": ("codes", "storage/bad.c", "struct td_log_event e = {.level = TD_LOG_ERROR, .msg = m};\n"),
    "warning_in_short_form": ("codes", "storage/bad.c", 'void g(void)\n{\n    TD_LOG(l, TD_LOG_WARN, "a", "b");\n}\n'),
    "code_cited_and_unknown": ("codes", "docs/bad.md", "# Bad\n\nSee T9999.\n"),
}


def write(root, files):
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


class Gates(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        write(self.root, CLEAN)

    def release(self, files):
        """Make a commit of these files that stands for release 0.1."""
        write(self.root, files)
        new_code.git(self.root, "init", "-q")
        new_code.git(self.root, "add", "--", *files)
        new_code.git(self.root, "-c", "user.name=Test", "-c", "user.email=test@example.org", "commit", "-qm", "0.1")
        self.enterContext(mock.patch.object(versions, "RELEASE", "HEAD"))

    def faults(self, gate):
        if gate == "versions" and not (self.root / ".git").exists():
            self.release({"README.md": CLEAN["README.md"]})
        try:
            return run.importlib.import_module(gate).check(Tree(self.root))
        except Skip as reason:
            self.skipTest(str(reason))

    def test_every_gate_is_planted(self):
        self.assertEqual(set(run.GATES), {gate for gate, _, _ in PLANTED.values()})

    def test_suite_runs_every_gate(self):
        listed = re.search(r"^lint_gates = \[(.*)\]", (ROOT / "tests/lint/meson.build").read_text(), re.M)
        self.assertEqual(re.findall(r"'(\w+)'", listed[1]), run.GATES)

    def test_generated_file_may_be_long(self):
        write(self.root, {"tools/make_table.py": "pass\n",
                          "base/core/table.h": "/* Generated by tools/make_table.py. */\n" + "\n" * 1001})
        self.assertEqual(self.faults("length"), [])

    def test_width_counts_characters_and_spares_table_rows(self):
        write(self.root, {"docs/wide.md": "…" * 120 + "\n| " + "x" * 200 + " |\n\n| | a |\n| --- | --- |\n"})
        self.assertEqual(self.faults("width"), [])

    def test_versions_spares_old_files_and_what_is_no_protocol_version(self):
        old = "int old = version < 2;\n"
        self.release({"node/first.c": old})
        write(self.root, {"node/legacy/new.c": old, "tests/node/new.c": old,
                          "cli/governance/tee.c": "int other = fields.version != 4;\n",
                          "executor/new.c": "int newer = env->upgrades > 0;\n",
                          "node/new.c": 'int a = version != 0 && version < TD_PROTOCOL_CHUNKS, b = 1 << version,\n'
                                        '    c = versions > 2, d = n + 1 < version; /* version < 2 */\n'})
        self.assertEqual(self.faults("versions"), [])

    def test_versions_skips_without_history(self):
        with self.assertRaises(Skip):
            versions.check(Tree(self.root))

    def test_build_output_is_no_source(self):
        write(self.root, {"build/x/bad.c": "float f;\n", "build-cov/bad.md": "[x](y.md)\n"})
        self.assertNotIn("build/x/bad.c", Tree(self.root).paths)
        self.assertEqual(self.faults("links"), [])

    def test_exit_status_tells_the_verdict(self):
        write(self.root, {"docs/bad.md": "# Bad\n\n[x](nowhere.md)\n"})
        with quiet():
            self.assertEqual(run.main(["--root", str(self.root), "links"]), 1)
            self.assertEqual(run.main(["--root", str(self.root), "length"]), 0)
            self.assertEqual(run.main(["--root", str(self.root)]), 1)


def quiet():
    return contextlib.redirect_stdout(io.StringIO())


def clean_case(gate):
    def test(self):
        self.assertEqual(self.faults(gate), [])
    return test


def planted_case(gate, path, text):
    def test(self):
        write(self.root, {path: text})
        faults = self.faults(gate)
        self.assertTrue(faults, f"{gate} let it pass")
        for fault in faults:
            self.assertIn(path, fault)
    return test


for gate_name in run.GATES:
    setattr(Gates, f"test_clean_tree_passes_{gate_name}", clean_case(gate_name))
for case_name, (gate_name, planted_path, planted_text) in PLANTED.items():
    setattr(Gates, f"test_{gate_name}_refuses_{case_name}",
            planted_case(gate_name, planted_path, planted_text))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
