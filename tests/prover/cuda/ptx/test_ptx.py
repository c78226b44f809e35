#!/usr/bin/env python3
"""The translator and its machine on tiny kernels: instructions at their edges, with results worked out from the manual,
and a planted violation for each check beside its lawful twin. Usage: test_ptx.py NVCC_OR_EMPTY CC..."""
import ctypes
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from instructions import HANDLERS, Unsupported
from tests.lib.counted import run_counted
from translate import translate

HERE = pathlib.Path(__file__).resolve().parent

NVCC, *CC = sys.argv[1:]
THREADS, ARENA_BYTES, SHARED_BYTES = 64, 1024, 256
HEAD = """.version 7.8
.target sm_80
.address_size 64
.extern .shared .align 16 .b8 words[];
.global .align 4 .b8 table[12] = {1, 2, 3, 4, 5};
.global .align 4 .b8 other[4] = {6, 7};
.const .align 4 .u32 word = -2;
"""
# g, s: the arena and shared memory; own_g, own_s: word `id` of them. first, last: of a block; early: block 0.
ENTRY = """.visible .entry NAME(.param .align 8 .b8 arguments[8]) .maxntid 64, 1, 1 {
.reg .pred p, first, last, early; .reg .b16 h; .reg .b32 r, x, id, s, own_s; .reg .b64 d, g, own_g;
ld.param.u64 g, [arguments]; mov.u32 s, words; mov.u32 id, %tid.x; mov.u32 x, %ctaid.x;
mad.wide.u32 own_g, id, 4, g; mad.lo.u32 own_s, id, 4, s;
setp.eq.u32 first, id, 0; setp.eq.u32 last, id, 63; setp.eq.u32 early, x, 0;
BODY; ret; }
"""

# What the last instruction leaves in p, r or d.
RESULTS = {
    "add.s32 r, 0x7fffffff, 1": 1 << 31, "sub.s64 d, 0x8000000000000000, 1": (1 << 63) - 1,
    "mul.lo.s32 r, 0x10001, 0x10001": 0x20001, "mul.lo.u16 h, 65535, 65535; cvt.u32.u16 r, h": 1,
    "mul.hi.u32 r, -1, 3": 2, "mul.hi.s32 r, -1, 3": -1, "mul.hi.u64 d, -1, -1": -2, "mul.hi.s64 d, -1, 3": -1,
    "mul.wide.u32 d, -1, 2": 0x1fffffffe, "mul.wide.s32 d, -1, 2": -2, "mul.wide.u16 r, 65535, 65535": 0xfffe0001,
    "mad.lo.s32 r, -2, 3, 7": 1, "mad.hi.u32 r, -1, 3, -1": 1, "mad.wide.s32 d, -2, 3, 0x100000000": 0xfffffffa,
    "dp4a.s32.u32 r, 0xff030201, 0x80010203, 1": -117, "dp2a.lo.u32.s32 r, 0x80000002, 0x0505ff03, 1": 7 - 0x8000,
    "dp2a.hi.s32.u32 r, 0xffff0002, 0xff030505, 1": -248,
    "div.u32 r, -7, 2": 0x7ffffffc, "div.s32 r, -7, 2": -3, "rem.u64 d, -1, 10": 5,
    "neg.s32 r, 5": -5, "abs.s32 r, -5": 5, "abs.s32 r, 0x80000000": 1 << 31,
    "min.u32 r, -1, 1": 1, "min.s32 r, -1, 1": -1, "max.u64 d, -1, 1": -1, "max.s64 d, -1, 1": 1,
    "and.b32 r, 12, 10": 8, "or.b32 r, 12, 10": 14, "xor.b64 d, 12, 10": 6, "not.b64 d, 1": -2,
    "not.pred p, first": 0, "mov.pred p, -1": 1, "xor.pred p, first, early": 0,
    "lop3.b32 r, 0xf0, 0xcc, 0xaa, 0xd2": 0xd2,
    "shl.b32 r, 3, 31": 1 << 31, "shl.b32 r, 1, 32": 0, "shl.b64 d, 1, 64": 0,
    "shr.u32 r, -1, 31": 1, "shr.u32 r, -1, 32": 0, "shr.s32 r, -8, 1": -4, "shr.s32 r, -8, 256": -1,
    "shf.l.wrap.b32 r, 0xa0000000, 1, 36": 0x1a, "shf.r.wrap.b32 r, 0x10, 0xb, 36": 0xb0000001,
    "shf.l.clamp.b32 r, 5, 6, 36": 5, "shf.r.clamp.b32 r, 5, 6, 36": 6,
    "prmt.b32 r, 0x33221100, 0x87665544, 0x9f52": 0x00ff5522,
    "popc.b64 r, -2": 63, "clz.b32 r, 0": 32, "clz.b64 r, 2": 62, "brev.b32 r, 6": 0x60000000,
    "bfind.u32 r, 0": -1, "bfind.u32 r, -5": 31, "bfind.s32 r, -5": 2,
    "bfind.shiftamt.u32 r, 4": 29, "bfind.shiftamt.u32 r, 0": -1,
    "bfe.u32 r, 0x1a5, 4, 4": 10, "bfe.s32 r, 0x1a5, 4, 4": -6, "bfe.s32 r, -1, 4, 0": 0,
    "bfe.u32 r, -1, 28, 8": 15, "bfe.s32 r, 0x80000000, 28, 8": -8,
    "bfi.b32 r, 0x15, 0xcccc, 4, 4": 0xcc5c, "bfi.b64 d, -1, 1, 62, 8": 3 << 62 | 1,
    "setp.lt.s32 p, -1, 0": 1, "setp.lt.u32 p, -1, 0": 0, "setp.lo.u32 p, 1, 1": 0, "setp.le.u32 p, 1, 1": 1,
    "setp.gt.u32 p, 1, 1": 0, "setp.ge.u32 p, 1, 1": 1, "setp.ne.b64 p, 0x100000000, 0": 1,
    "add.cc.u32 r, -1, 1; addc.cc.u32 r, -1, 0; addc.u32 r, 0, 0; addc.u32 r, r, 5": 7,
    "add.cc.s32 r, -2, 1; addc.s32 r, 0, 0": 0, "sub.cc.u64 d, 0, 1; subc.cc.u64 d, 0, 0; subc.u64 d, 5, 1": 3,
    "mad.lo.cc.u32 r, -1, 3, 3; madc.hi.u32 r, -1, 3, 10": 13, "mad.lo.cc.u32 r, -1, 3, 2; madc.hi.s32 r, -1, 3, 10": 9,
    "mov.u32 x, 7; mov.b64 d, {id, x}": 7 << 32, "mov.u64 d, 0x500000003; mov.b64 {r, x}, d; sub.u32 r, x, r": 2,
    "mov.u32 x, -2; cvt.u64.s32 d, x": -2, "mov.u32 x, -2; cvt.s64.u32 d, x": 0xfffffffe,
    "mov.u32 x, 0x180; cvt.s32.s8 r, x": -128,
    "mov.u32 r, 1; { .reg .b32 r; mov.u32 r, 2; } mov.u32 x, %ntid.x; add.u32 r, r, x": 65,
    "st.global.u32 [g], 0x8000; ld.global.s8 r, [g+1]": -128, "st.u32 [g], -1; ld.u32 d, [g]": 0xffffffff,
    "mov.u32 x, 7; st.shared.v2.u32 [s], {id, x}; cvta.shared.u64 d, words; ld.u64 d, [d]": 7 << 32,
    "ld.global.nc.u32 r, [table+4]": 5, "ld.global.u32 r, [table+8]": 0, "ld.global.u32 r, [other]": 0x706,
    "ld.const.u32 r, [word]": -2,
    "st.shared.u32 [s], 9; sub.u32 x, s, 0x10000; ld.shared.u32 r, [x+0x10000]": 9,
    "st.u32 [g], 5; red.min.s32 [g], -3; red.max.u32 [g], 1; red.add.u32 [g], 1; atom.exch.b32 r, [g], 0": -2,
}

# What each thread leaves in r.
TOGETHER = {
    "st.shared.u32 [own_s], id; bar.sync 0; mad.lo.s32 x, id, -4, s; ld.shared.u32 r, [x+252]": lambda i: 63 - i,
    "mov.u32 r, 0; again: add.u32 r, r, id; bar.sync 0; add.u32 x, x, 1; setp.lt.u32 p, x, 3; @p bra again":
        lambda i: 3 * i,
    "mov.u32 r, id; bar.sync 0; @first mov.u32 r, 9": lambda i: i or 9,
    "and.b32 x, id, 1; mov.b64 d, {s, x}; match.any.sync.b64 r, d, -1": lambda i: 0x55555555 << i % 2,
    "@first ret; match.any.sync.b32 r, x, -1": lambda i: 0 if i == 0 else 0xfffffffe if i < 32 else 0xffffffff,
}
ACTIVE = "@first ret; activemask.b32 x; match.any.sync.b32 r, s, x"

# Run by two blocks: the violation, or None.
ONE_BLOCK, ONE_THREAD = "@!early ret; ", "@!first ret; "
PLANTED = {
    "ld.global.u32 r, [g+1020]": None,
    "ld.global.u32 r, [g+1024]": "global read is out of bounds",
    "st.u32 [g+-4], 0": "global write is out of bounds",
    "st.shared.u32 [own_s+4], 0": "thread 63: shared write is out of bounds (4 bytes at 256 of 256)",
    "mov.b64 d, arguments; ld.param.u32 r, [d+8]": "param read is out of bounds",
    "cvt.u64.u32 d, s; ld.u32 r, [d]": "global read is out of bounds",
    "mov.b64 d, arguments; cvta.param.u64 d, d; st.u32 [d], 0": "param write changes a constant",
    "ld.global.u32 r, [table+12]": "out of bounds (4 bytes at 12 of 12)",
    "st.global.u32 [table], 0": "global write changes a constant",
    "ld.global.u64 d, [table]": "misaligned",
    "ld.global.u32 r, [g+2]": "misaligned",
    "ld.global.v4.u32 {r, x, id, s}, [g+16]": None,
    "ld.global.v4.u32 {r, x, id, s}, [g+8]": "misaligned",
    "st.shared.u32 [own_s], 0; ld.shared.u32 r, [own_s]": None,
    "@early st.shared.u32 [own_s], 0; ld.shared.u32 r, [own_s]": "(1, 0), thread 0: shared read finds nothing",
    "st.shared.u32 [s], 0; ld.shared.v2.u32 {r, x}, [s]": "shared read finds nothing",
    "red.shared.add.u32 [s], 1": "shared atomic finds nothing",
    "st.shared.u32 [s], 0": "shared write races with a write",
    "st.shared.u32 [own_s], 0; ld.shared.u32 r, [s]": "shared read races with a write",
    "@last st.shared.u32 [s], 0; bar.sync 0; ld.shared.u32 r, [s]; bar.sync 0; @last st.shared.u32 [s], 0": None,
    "@last st.shared.u32 [s], 0; bar.sync 0; ld.shared.u32 r, [s]; @last st.shared.u32 [s], 0": "races with a read",
    ONE_BLOCK + "ld.u32 r, [g]; bar.sync 0; st.u32 [own_g], 0; bar.sync 0; ld.u32 r, [g]": None,
    ONE_BLOCK + "st.u32 [own_g], 0; ld.u32 r, [g]": "global read races with a write",
    ONE_BLOCK + "ld.u32 r, [g]; activemask.b32 x; @first st.u32 [g], 0": "thread 0: global write races with a read",
    "bar.sync 0; st.u32 [own_g], 0; bar.sync 0": "global write races with a write",
    "ld.u32 r, [own_g]; bar.sync 0; @!early st.u32 [own_g], 0": "global write races with a read",
    "red.add.u32 [g], 1": None,
    "red.add.u32 [g], 1; @last ld.u32 r, [g]": "read races with an atomic",
    "@first ld.u32 r, [g]; red.add.u32 [g], 1": "atomic races with a read",
    "@first st.u32 [g], 0; red.add.u32 [g], 1": "atomic races with a write",
    "ld.global.nc.u32 r, [g]; ld.u32 r, [g]": None,
    ONE_THREAD + "st.u32 [g], 0; ld.global.nc.u32 r, [g]": "non-coherent read follows a write",
    ONE_THREAD + "red.add.u32 [g], 1; ld.global.nc.u32 r, [g]": "non-coherent read follows a write",
    "ld.global.nc.u32 r, [g]; bar.sync 0; ld.u32 r, [g]; st.u32 [g], 0": "write follows a non-coherent read",
    "@last ret; bar.sync 0": "barrier that thread 63 does not reach",
    "@first bar.sync 0; @!first bar.sync 0": "barrier that thread 0 does not reach",
    "@!last match.any.sync.b32 r, x, -1; bar.sync 0": "match that not all lanes",
    "selp.b32 x, 3, -1, first; match.any.sync.b32 r, s, x": "match that not all lanes",
    "match.any.sync.b32 r, x, 1": "thread 1: match with a mask that lacks",
    "div.u32 r, 1, id": "division by zero",
    "@last trap": "thread 63: trap",
}

UNKNOWN = {
    "add.f32 r, r, r": "modifier add.f32", "add.sat.s32 r, r, r": "modifier add.sat.s32",
    "ld.local.u32 r, [d]": "modifier ld.local.u32", "prmt.b32.f4e r, r, r, r": "modifier prmt.b32.f4e",
    "mov.u32 r, %clock": "operand %clock", "mov.u32 r, 010": "operand 010", "setp.eq.u32 p|last, r, r": "operand p",
    ".local .b8 depot[8]": "directive, in `.local", "bar.sync 1": "other than 0", "bar.sync 0, 32": "2 operands",
    "add.cc.u32 r, r, r; subc.u32 r, r, r": "borrow", "here: @p bra.uni here": "uniform",
}


def result_register(code):
    return code.split(";")[-1].split()[1].rstrip(",")


def entry(name, body):
    return ENTRY.replace("NAME", name).replace("BODY", body)


KEEP = {"p": "selp.u64 d, 1, 0, p; st.u64 [g], d", "r": "cvt.u64.u32 d, r; st.u64 [g], d", "d": "st.u64 [g], d"}
BODIES = {**{code: f"{ONE_THREAD}{code}; {KEEP[result_register(code)]}" for code in RESULTS},
          **{code: f"{code}; st.u32 [own_g], r" for code in [*TOGETHER, ACTIVE]},
          **{code: code for code in PLANTED}}
NAMES = {code: f"k{i}" for i, code in enumerate(BODIES)}
MODULE = HEAD + "".join(entry(NAMES[code], body) for code, body in BODIES.items())


class Launch(ctypes.Structure):
    _fields_ = [("arena", ctypes.c_void_p), ("arena_bytes", ctypes.c_uint64), ("arguments", ctypes.c_char_p),
                *((name, ctypes.c_uint32) for name in "argument_bytes shared_bytes grid_x grid_y threads".split())]


class Ptx(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.folder / "tiny.c").write_text(translate(MODULE), "utf-8")
        subprocess.run([*CC, "-std=c17", "-w", "-shared", "-fPIC", "-fno-strict-aliasing", "-fsanitize=undefined",
                        "-fsanitize-undefined-trap-on-error", "-I", HERE.parents[3], "-o", "tiny.so", "tiny.c",
                        HERE / "machine.c"], cwd=cls.folder, check=True)
        cls.library = ctypes.CDLL(str(cls.folder / "tiny.so"))
        cls.library.ptx_run.restype = ctypes.c_char_p

    def launch(self, code, **changes):
        """The violation or "", and the arena's words."""
        arena = (ctypes.c_uint32 * (ARENA_BYTES // 4))()
        address = ctypes.addressof(arena)
        launch = Launch(address, ARENA_BYTES, address.to_bytes(8, "little"), 8, SHARED_BYTES, 1, 1, THREADS)
        for name, value in changes.items():
            setattr(launch, name, value)
        said = self.library.ptx_run(NAMES.get(code, code).encode(), ctypes.byref(launch))
        return (said or b"").decode(), list(arena)

    def words_of(self, code, **changes):
        said, words = self.launch(code, **changes)
        self.assertEqual(said, "")
        return words[:THREADS]

    def test_instructions(self):
        for code, expected in RESULTS.items():
            with self.subTest(code=code):
                low, high, *_ = self.words_of(code)
                self.assertEqual(high << 32 | low, expected % 2**(64 if result_register(code) == "d" else 32))

    def test_each_pattern_has_a_case(self):
        words = set(re.findall(r"[\w.]+", MODULE))
        self.assertEqual([p for p, _ in HANDLERS if not any(re.fullmatch(p, word) for word in words)], [])

    def test_barriers_and_matches(self):
        for code, expected in TOGETHER.items():
            with self.subTest(code=code):
                self.assertEqual(self.words_of(code), list(map(expected, range(THREADS))))

    def test_active_lanes_agree_and_are_not_always_all(self):
        whole = set()
        for _ in range(20):
            masks = self.words_of(ACTIVE)[:32]
            whole.add(masks[1] == 0xfffffffe)
            for mask in masks[1:]:
                self.assertEqual(mask, sum(1 << lane for lane in range(32) if masks[lane] == mask))
        self.assertEqual(whole, {False, True})

    def test_planted_violations(self):
        for code, violation in PLANTED.items():
            with self.subTest(code=code):
                if violation is None:
                    self.words_of(code, grid_x=2)
                    continue
                said, _ = self.launch(code, grid_x=2)
                self.assertIn(violation, said)
                self.assertIn(code, MODULE.splitlines()[int(re.search(r"line (\d+)", said)[1]) - 1])

    def test_launches_that_do_not_fit_the_kernel(self):
        self.assertIn("takes 8 bytes of arguments, not 4", self.launch(ACTIVE, argument_bytes=4)[0])
        self.assertIn("for 64 threads, not 32", self.launch(ACTIVE, threads=32)[0])
        self.assertIn("48 KiB", self.launch(ACTIVE, shared_bytes=49156)[0])
        self.assertIn("no such entry", self.launch("absent")[0])

    def test_what_is_unknown_is_named(self):
        for code, named in UNKNOWN.items():
            with self.subTest(code=code), self.assertRaisesRegex(Unsupported, "^13: .*" + re.escape(named)):
                translate(HEAD + entry("k", code))
        with self.assertRaisesRegex(Unsupported, r"^8: .*\.const"):
            translate(HEAD + ".const .b8 table[4];")

    def test_the_tiny_kernels_are_valid_ptx(self):
        if not NVCC:
            self.skipTest("this build is without nvcc")
        (self.folder / "tiny.ptx").write_text(MODULE, "utf-8")
        done = subprocess.run([NVCC, "-cubin", "-arch=sm_80", "tiny.ptx"], cwd=self.folder, capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
