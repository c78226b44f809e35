#!/usr/bin/env python3
"""`tandem program` and the kit, as docs/use/programs.md has them.  Usage: test_cli.py TANDEM"""
import pathlib
import re
import sys
import tarfile
import unittest

from testnet.l1.geth.control import creation
from tests.lib.counted import run_counted
from tests.lib.paths import FIXTURES, ROOT
from tests.lib.programs import EXAMPLES, needs_rust, project
from tools.lib.abi import calldata, encode, topic, word
from tools.lib.crypto import keccak
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
INCREMENT, NUMBER = calldata("increment()"), calldata("number()")
SENDER = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266"

LIBC = r"""
char text[80], *end, *first = malloc(100), *second = calloc(50, 2), words[] = "b a c";
const uint8_t *own = tandem_alloc(3);
int number, sorted[] = {3, 1, 2};
double real;
static _Thread_local int local = 5, zero;
assert(first != NULL && second != NULL && (uintptr_t)own % 16 == 0 && own[2] == 0);
strcpy(first, "kept");
first = realloc(first, 3000);
for (int i = 0; i < 50; i++) /* ten times the heap */
    free(memset(malloc(3000), 1, 3000));
assert(strtol("99999999999x", &end, 10) == INT32_MAX && errno == ERANGE && *end == 'x');
assert(sscanf("-12 2.5e3", "%d %lf", &number, &real) == 2 && malloc(20000) == NULL && errno == ENOMEM);
qsort(sorted, 3, sizeof *sorted, compare);
strtok(words, " ");
snprintf(text, sizeof text, "%s %d %.3f %c%s %lld %d%d", first, number, sqrt(real) + pow(2, 0.5), toupper('x'),
         strtok(NULL, " "), 1LL << 40, sorted[0], local++ + zero++);
assert(abi_selector() != 1);
tandem_fail(text);
"""

STORAGE = """#![no_std]
use tandem::storage::{Bytes, List, Map, Slot, Stored};
use tandem::{evm, range, vec, Address, Box, Op, String, Vec, Word, U256};
#[path = "generated/store.rs"]
mod store;
const TEXTS: Map<Address, Bytes> = Map::at(3);
const STACK: List<Slot<i64>> = List::at(4);
#[repr(align(256))]
struct Aligned(u8);
struct Store;
impl store::Program for Store {
    fn raw(slot: U256) -> U256 { Slot::in_slot(slot).get() }
    fn swap(text: String) -> Vec<u8> {
        let old = TEXTS.entry(tandem::caller()).get();
        TEXTS.entry(tandem::caller()).set(text);
        old
    }
    fn push(n: i64) { STACK.push(n) }
    fn pop() -> i64 { STACK.pop().unwrap_or(99) }
    fn compute(op: u8, a: U256, b: U256) -> (U256, bool, String) {
        let small = || U256::from(u64::from(a.0[0]) % u64::from(b.0[0]));
        let n = match op { 0 => a + b, 1 => a - b, 2 => a * b, 3 => a / b, 4 => a % b, 5 => small(),
                           _ => U256::from(a.0[0] as i32) };
        (n, a < b, tandem::format!("{n}"))
    }
    fn churn(most: u32) {
        let (mut held, mut seed): ([Vec<u8>; 8], u32) = (Default::default(), 1);
        for round in 0..400u32 {
            seed = seed.wrapping_mul(1664525).wrapping_add(1013904223);
            let aligned = core::hint::black_box(Box::new(Aligned(7)));
            let block = &mut held[(seed >> 29) as usize];
            assert!(block.iter().step_by(13).all(|&byte| byte == block[0]));
            *block = vec![round as u8; ((seed >> 8) % most) as usize];
            assert!(aligned.0 == 7 && core::hint::black_box(&*aligned as *const _ as usize) % 256 == 0);
        }
    }
    fn attempt(data: Vec<u8>, write: bool) -> (bool, Vec<u8>) {
        (send(tandem::ALL_GAS, tandem::address(), &data, write), tandem::return_data(usize::MAX))
    }
    fn probe(code: Vec<u8>, write: bool) -> (bool, u32, Vec<u8>) {
        let [at, len] = range(&code[..]);
        let done = send(30_000, Word::from_word(evm(Op::CREATE, [U256::ZERO, at, len])), &[], write);
        (done, tandem::return_data_size() as u32, tandem::return_data(32))
    }
    fn add(first: u8, second: u8) {
        let pair = PAIRS.grow();
        pair.0.set(first);
        PAIRS.entry(PAIRS.len() - 1).unwrap().1.set(second);
    }
}
fn send(gas: u64, to: Address, data: &[u8], write: bool) -> bool {
    if write { tandem::call(gas, to, U256::ZERO, data) } else { tandem::static_call(gas, to, data) }
}
const PAIRS: List<Pair> = List::at(5);
struct Pair(Slot<u8>, Slot<u8>);
impl Stored for Pair {
    const SLOTS: usize = 2;
    fn in_slot(slot: U256) -> Self { Pair(Slot::in_slot(slot), Slot::in_slot(slot + U256::ONE)) }
}
tandem::entry!(store::dispatch::<Store>);
"""
STORE = """function raw(uint slot) view returns (uint)
function swap(string text) returns (bytes)
function push(int64 n)
function pop() returns (int64)
function compute(uint8 op, uint a, uint b) returns (uint, bool, string)
function churn(uint32 most)
function attempt(bytes data, bool write) returns (bool, bytes)
function probe(bytes creation, bool write) returns (bool, uint32, bytes)
function add(uint8 first, uint8 second)
"""


def slot_of(*words):
    return int.from_bytes(keccak(encode(*words)), "big")


class Program(unittest.TestCase):
    def build(self, sources, *settings, flags=(), code=0):
        self.project = project(self, TANDEM, sources, *flags)
        self.folder, self.call = self.project.folder, self.project.call
        return self.project.make(*settings, code=code)

    def body(self, statements, *settings, before="", code=0):
        return self.build({"main.c": f'#include "tandem.h"{before}\nvoid tandem_main(bool constructor) {{'
                                     f"if (constructor) return;\n{statements} }}"}, *settings, code=code)

    def check_counts(self):
        self.assertEqual(self.project.outputs(INCREMENT, INCREMENT, NUMBER), [word(2)])

    def check_template(self, *flags):
        self.assertEqual(self.build({}, "program.hex", "debug.elf", flags=flags), "", "no warning")
        self.check_counts()
        self.assertIn("reverted: no such function", self.call("00", code=1))
        self.assertIn("print: the number is now 2\n", self.call(INCREMENT, INCREMENT, elf="debug.elf"))
        code = bytes.fromhex((self.folder / "program.hex").read_text()[2:])
        self.assertNotIn(b"the number is", code)
        self.assertEqual(code[16], 2, "pages: neither a heap nor a libc's variables")
        return code

    def test_the_template_in_c(self):
        self.assertLess(len(self.check_template()), 1500)
        self.assertIn("is not hex", self.call("number()", code=64))
        self.assertIn("whole number of wei", self.call("--value", "1ether", code=64))
        run(TANDEM, "program", "new", self.folder, code=73)
        self.assertIn("not an ELF file", run(TANDEM, "program", "pack", self.folder / "main.c", code=78).stderr)

    @needs_rust
    def test_the_template_in_rust(self):
        self.assertLess(len(self.check_template("--rust")), 2700)
        main = self.folder / "main.rs"
        main.write_text(main.read_text().replace("NUMBER.set(next)", "unsafe { (8 as *mut u32).write_volatile(1) }")
                        .replace("NUMBER.get()\n", 'panic!("no {}", 5)\n'))
        self.project.make("program.elf", "debug.elf")
        self.assertRegex(self.call(INCREMENT, code=1), r"(?s)null pointer.*0x0*8\b.*main.rs:21")
        self.assertRegex(self.call(NUMBER, code=1, elf="debug.elf"), r"print: no 5\n.*reverted: panic at main.rs:15\b")

    def check_release_0_3(self, main):
        """Its own project. The archive has what its `program new` copied."""
        with tarfile.open(FIXTURES / "kit-0.3.tar.xz") as archive:
            old = {file.name: archive.extractfile(file).read().decode() for file in archive}
        self.assertEqual(self.build({"main.c": old["main.c"]}), "", "its program in C also builds in a new project")
        self.check_counts()
        for path in self.folder.rglob("*"):
            if path.is_file():
                path.unlink()
        for name in set(old) - ({"main.c", "main.rs"} - {main}):
            (self.folder / name).write_text(old[name])
        self.assertEqual(self.project.make(), "")
        self.check_counts()

    def test_release_0_3_in_c(self):
        self.check_release_0_3("main.c")
        (self.folder / "main.c").write_text('_Thread_local int n; void tandem_main(void) { __asm__("mv a0, tp"); }')
        self.assertIn("uses the register tp", self.project.make(code=2))

    @needs_rust
    def test_release_0_3_in_rust(self):
        self.check_release_0_3("main.rs")

    def check_token(self, suffix, *settings):
        sources = {f"main.{suffix}": (EXAMPLES / f"token.{suffix}").read_text(),
                   "token.idl": (EXAMPLES / "token.idl").read_text()}
        self.assertEqual(self.build(sources, *settings), "")
        amount, event = 2**64 + 60, topic("Transfer(address,address,uint256)")
        transfer = calldata("transferFrom(address,address,uint256)", SENDER, 9, amount)
        said = self.call("--constructor", encode(2**65).hex(), calldata("approve(address,uint256)", SENDER, 2**70),
                         transfer, calldata("balanceOf(address)", 9), calldata("transfer(address,uint256)", 9, amount),
                         code=1)
        self.assertRegex(said, f"(?s){event}.*output 0x{amount:064x}.*too little")

    def test_the_token_in_c(self):
        for level in "0s":
            self.check_token("c", f"CFLAGS=-O{level}", "STACK=16384")

    @needs_rust
    def test_the_token_in_rust(self):
        self.check_token("rs")

    def check_manual(self, language, main):
        page = (ROOT / "docs/use/programs.md").read_text()
        first = {name: re.search(rf"```{name}\n(.*?)```", page, re.S)[1] for name in ("solidity", language)}
        self.assertEqual(self.build({"oracle.idl": first["solidity"], main: first[language]}), "")
        said = self.call(calldata("report(uint64[])", [30, 10, 20]), calldata("latest(address)", SENDER),
                         calldata("report(uint64[])", [1]), code=1)
        self.assertEqual(re.findall(r"output (\w+)", said),
                         [f"0x{20:064x}"] * 2 + [calldata("TooFew(uint32,uint32)", 1, 3)])

    def test_the_manuals_example_in_c(self):
        self.check_manual("c", "main.c")

    @needs_rust
    def test_the_manuals_example_in_rust(self):
        self.check_manual("rust", "main.rs")

    def test_the_libc(self):
        headers = "".join(f"\n#include <{name}.h>" for name in "assert ctype errno math stdio stdlib string".split())
        compare = "\nstatic int compare(const void *a, const void *b) { return *(int *)a - *(int *)b; }"
        self.assertEqual(self.body(LIBC, before=headers + compare), "")
        self.assertRegex(self.call("0x", code=1),
                         r"print: out of memory: raise HEAP\n.*reverted: kept -12 51.414 Xa 1099511627776 15;")
        self.assertIn("reverted: assertion failed: abi_selector() != 1", self.call("0x00000001", code=1))
        self.assertIn("need the package picolibc", self.project.make("-B", "LIBC=", code=2))

    def test_thread_local_zeros_have_their_own_aligned_room(self):
        self.body("static _Thread_local _Alignas(256) volatile int zeros[600]; static volatile int other = 7;"
                  "for (int i = 0; i < 600; i++) zeros[i] += 1;"
                  "abi_return(u256_of(other + zeros[0] + zeros[599] + (uintptr_t)zeros % 256));", "STACK=4016")
        self.assertEqual(self.project.outputs("0x", "0x"), [word(9)] * 2)

    def test_without_the_libc_a_program_is_the_same(self):
        self.build({})
        code = (self.folder / "program.hex").read_text()
        self.project.make("-B", "LIBC=")
        self.assertEqual((self.folder / "program.hex").read_text(), code)

    def test_division_by_zero_faults(self):
        cases = [f"({kind})a {sign} ({kind})b" for kind in ("int8_t", "int32_t", "uint32_t", "int64_t", "uint64_t")
                 for sign in "/%"] + ["1 / b + 3", "0 % b + 1"]
        cases += [f"tandem_{name}(u256_of(a), u256_of(b)).limbs[0]" for name in ("divide", "remainder")]
        cases += ["div(a, b).quot", "lldiv(a, b).rem"]
        self.body("int a = 7, b = abi_argument(0, 32).limbs[0]; switch (abi_selector()) {\n" +
                  "".join(f"case {i}: abi_return(u256_of({text}));\n" for i, text in enumerate(cases)) +
                  "default: abi_return(u256_of(((pair){a, a} / (pair){b, b})[0])); }", "CFLAGS=-O2",
                  before="\n#include <stdlib.h>\ntypedef unsigned pair __attribute__((vector_size(8)));")
        self.assertEqual(self.project.outputs(f"{99:08x}{0:064x}"), [word(2**32 - 1)], "the manual's exception")
        self.assertEqual(self.project.outputs(*(f"{i:08x}{2:064x}" for i in range(len(cases)))), [word(3), word(1)] * 8)
        for i, text in enumerate(cases):
            place = "libc.c" if "div(" in text else f"main.c:{6 + i}\n"
            self.assertRegex(self.call(f"{i:08x}{0:064x}", code=1), f"(?s)division by zero at {place}.*program fault")

    @needs_rust
    def test_the_crate(self):
        self.assertEqual(self.build({"main.rs": STORAGE, "store.idl": STORE}), "")
        outputs, slot, text = self.project.outputs, slot_of(SENDER, 3), b"x" * 64 + b"y"

        def swap(new):
            return calldata("swap(string)", new)

        def raw(*slots):
            return [calldata("raw(uint256)", one) for one in slots]

        def compute(*operands):
            return calldata("compute(uint8,uint256,uint256)", *operands)

        last = slot_of(slot) + 2
        self.assertEqual(outputs(swap(text), *raw(slot, last), swap(b"ab"), *raw(slot, last), swap(text[:32]),
                                 swap(b"")),
                         [encode(b""), word(131), b"y" + bytes(31), encode(text), b"ab" + bytes(29) + b"\4", word(0),
                          encode(b"ab"), encode(text[:32])], "Solidity's layout of strings")
        push, pop = calldata("push(int64)", 8), calldata("pop()")
        self.assertEqual(outputs(calldata("push(int64)", 2**256 - 2), push, *raw(4, slot_of(4) + 1), pop, pop, pop,
                                 *raw(slot_of(4) + 1)), [*map(word, (2, 8, 8, 2**256 - 2, 99, 0))])
        with self.subTest("items of two slots"):
            self.assertEqual(outputs(*(calldata("add(uint8,uint8)", n, n + 1) for n in (1, 3)),
                                     *raw(*(slot_of(5) + i for i in range(4)))), [*map(word, (1, 2, 3, 4))])
        a, b = 10**45 + 2**32 - 1, 2**100 + 7
        self.assertEqual(outputs(*(compute(op, a, b) for op in range(5))),
                         [encode(n, False, str(n).encode()) for n in (a + b, a - b, a * b, a // b, a % b)])
        self.assertEqual(outputs(compute(6, 0, 0)), [encode(0, False, b"0")])
        for operands in (0, 2**256 - 1, 1), (1, b, a), (2, a, a), (3, a, 0), (4, a, 0), (5, a, 0), (6, 2**31, 0):
            with self.subTest(operands):
                self.assertIn("reverted: panic at main.rs:2", self.call(compute(*operands), code=1))
        self.call(calldata("churn(uint32)", 1200))
        self.assertIn("out of memory: raise HEAP", self.call(calldata("churn(uint32)", 9000), code=1))
        attempts = ((pop, False), (push, True), (pop, True), ("0x", True), (push, False))
        self.assertEqual(outputs(*(calldata("attempt(bytes,bool)", bytes.fromhex(data[2:]), write)
                                   for data, write in attempts)),
                         [encode(True, word(99)), encode(True, b""), encode(True, word(8)),
                          encode(False, bytes.fromhex(calldata("Error(string)", b"no such function")[2:])),
                          encode(False, b"")])
        for code, *result in (("0x6160005ffd", False, 0x6000, bytes(32)),  # reverts with more than the heap holds
                              ("0x6160005ff3", True, 0x6000, bytes(32)),  # returns as much
                              ("0x5a5f5260205ff3", True, 32, word(30_000 - 2)),  # returns its gas
                              ("0xfe", False, 0, b"")):  # takes all its gas
            with self.subTest(code):
                self.assertEqual(outputs(*(calldata("probe(bytes,bool)", bytes.fromhex(creation(code)[2:]), write)
                                           for write in (False, True))), [encode(*result)] * 2)

    def test_a_fault_has_its_source_line(self):
        self.body("volatile char large[7000]; large[0] = 1; __sync_synchronize();")
        self.assertRegex(self.call("0x", code=1), r"overflow.*\n  at pc 0x01\w+: tandem_main at .*main.c:3\n.*STACK")
        self.project.make("-B", "STACK=8000")
        self.call("0x")

    def test_a_fault_has_its_cause_and_address_and_text_is_escaped(self):
        self.body('tandem_print("\\033[2J", 4); tandem_print((char *)8, -1);'
                  'tandem_require(abi_selector() != 1, "\\033[2J");\n'
                  "*(volatile uint32_t *)(uintptr_t)abi_selector() = 1;")
        for address, cause in (8, "null pointer"), (0x10001, "misaligned"), (0x7000000, "outside the memory"):
            self.assertRegex(self.call(f"0x{address:08x}", code=1), f"(?s){cause}.*0x0*{address:x}.*main.c:4")
        self.assertEqual(self.call("0x00000001", code=1).count("\\u001b[2J"), 2)

    def test_memory_has_no_page_too_many(self):
        self.body("", "STACK=4000")
        self.assertEqual((self.folder / "program.hex").read_text()[34:42], "01000000")

    def test_pack_names_what_it_refuses(self):
        for statements, settings, why in (
                ('__asm__("mv tp, a0");', (), "in tandem_main uses the register tp"),
                ('__asm__(".word 0x1005252f");', (), "is atomic"),
                ("", ["CFLAGS=-O2 -march=rv32imc"], "compressed"),
                ("static volatile char table[70000] = {1}; table[0]++;", (), r"65536\s+Largest: table\S* \(70000\)"),
                ("", ["HEAP=1048576"], "its memory has")):
            self.assertRegex(self.body(statements, *settings, code=2), why)
            self.assertFalse((self.folder / "program.hex").exists())


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
