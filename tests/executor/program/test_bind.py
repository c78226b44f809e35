#!/usr/bin/env python3
"""`tandem program bind`: its complaints and files, and its C and Rust against tests/lib's encoder.
Usage: test_bind.py TANDEM"""
import json
import pathlib
import re
import sys
import unittest

from testnet.l1.geth.control import creation
from tests.lib.counted import run_counted
from tests.lib.paths import scratch
from tests.lib.programs import needs_rust, project
from tools.lib.abi import calldata, encode, topic, word
from tools.lib.crypto import keccak
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
EVERY = pathlib.Path(__file__).with_name("every.idl").read_text()

IN_C = """#include "generated/every.h"
typedef struct every_Item_list list;
typedef struct every_items_result three;
void every_on_constructor(uint8_t seed) { EVM(SSTORE, u256_of(0), u256_of(seed)); }
struct every_numbers_result every_on_numbers(uint8_t a, int32_t b, uint64_t c, u256 d, u256 e, u256 f, bool g, u256 h)
{ return (struct every_numbers_result){a, b, c, d, e, f, g, h}; }
three every_on_items(list a, struct abi_bytes b, struct abi_string_2 c) { return (three){a, b, c}; }
list every_on_relay(u256 to, list a)
{
    const struct abi_string_2 pair = {{abi_string_of("a"), abi_string_of("")}};
    to = u256_fits(to, 0) ? EVM_GET(ADDRESS) : to;
    const three echo = every_call_items(to, a, (struct abi_bytes){NULL, 0}, pair);
    for (int i = 0; i < 2; i++)
        every_emit_seen(a.items[0].name, -2, a.items[0].corners.items[1].tag, echo.value2.items[0], true);
    return echo.value0;
}
uint32_t every_on_narrow(uint32_t n) { return n; }
uint32_t every_on_narrow_2(void) { return every_call_narrow(EVM_GET(ADDRESS), EVM(SLOAD, u256_of(0)).limbs[0]); }
void every_on_refuse(struct abi_string why, bool deep)
{
    if (deep) every_call_refuse(EVM_GET(ADDRESS), why, false);
    every_revert_refused(why, 7);
}
u256 every_on_pay(bool again) { return again ? every_call_pay(EVM_GET(ADDRESS), u256_of(2), 0) : EVM_GET(CALLVALUE); }
void every_on_poke(u256 to, struct abi_bytes code)
{ every_call_ZERO(code.len == 0 ? to : EVM(CREATE, u256_of(0), u256_of_pointer(code.data), u256_of(code.len))); }
void every_on_ZERO(void) { tandem_fail("zero"); }
void every_on_receive(void) { every_emit_bare(); }
void every_on_fallback(void) { tandem_fail("fallback"); }
void tandem_main(bool constructor) { every_dispatch(constructor); }
"""
IN_RUST = """#![no_std]
use tandem::{address, evm, fail, range, storage::Slot, Address, Op, String, Vec, Word, U256};
#[path = "generated/every.rs"]
mod every;
use every::*;
struct Every;
impl Program for Every {
    fn constructor(seed: u8) { Slot::at(0).set(seed) }
    fn numbers(a: u8, b: i32, c: u64, d: i128, e: U256, f: U256, g: bool, h: Address)
        -> (u8, i32, u64, i128, U256, U256, bool, Address) { (a, b, c, d, e, f, g, h) }
    fn items(a: Vec<Item>, b: Vec<u8>, c: [String; 2]) -> (Vec<Item>, Vec<u8>, [String; 2]) { (a, b, c) }
    fn relay(to: Address, a: Vec<Item>) -> Vec<Item> {
        let echo = call_items(if to == Address::ZERO { address() } else { to }, &a, &[], &["a".into(), "".into()]);
        for _ in 0..2 { emit_seen(&a[0].name, -2, a[0].corners[1].tag, &echo.2[0], true) }
        echo.0
    }
    fn narrow(n: u32) -> u32 { n }
    fn narrow_2() -> u32 { call_narrow(address(), Slot::at(0).get()) }
    fn refuse(why: String, deep: bool) {
        if deep { call_refuse(address(), &why, false) }
        revert_refused(&why, 7)
    }
    fn pay(again: bool) -> U256 { if again { call_pay(address(), 2.into(), false) } else { tandem::value() } }
    fn poke(to: Address, code: Vec<u8>) {
        let [at, len] = range(&code[..]);
        call_ZERO(if code.is_empty() { to } else { Word::from_word(evm(Op::CREATE, [U256::ZERO, at, len])) })
    }
    fn ZERO() { fail("zero") }
    fn receive() { emit_bare() }
    fn fallback() { fail("fallback") }
}
tandem::entry!(dispatch::<Every>);
"""
ZERO = re.search(r"zero\d+", EVERY)[0]
NUMBERS = "numbers(uint8,int24,uint64,int128,uint200,int256,bool,address)"
ITEM = "(string,(int24,bytes3)[2],uint16[])"
ITEMS, RELAY = f"items({ITEM}[],bytes,string[2])", f"relay(address,{ITEM}[])"
TAG = 0x616263 << 232
LIST = [("né".encode(), ((2**256 - 5, 0), (6, TAG)), [1, 65535]), (b"", ((0, 0), (0, 0)), [])]

COMPLAINTS = (  # text, line, part of the cause, part of the remedy
    ("", 0, "declares no function", "Add one"),
    ("function f(uint7 a)", 1, '"uint7" is no type', "steps of 8"),
    ("\r\n/* a\r\nb */ function f(addrezs a)", 3, '"addrezs" is no type', "Did you mean address"),
    ("function f(Pair a);\nstruct Pair { int a; }", 1, '"Pair" is no type', "declared above"),
    ("function f(uint a\nfunction g()", 1, 'found "function"', "(address to"),
    ("function f(uint a,)", 1, "expected a type", "uint256 amount"),
    ("function f() viev", 1, 'found "viev"', "external view"),
    ("function f() view payable", 1, 'found "payable"', "external view"),
    ("function f() external {\n}", 1, "no bodies", '";"'),
    ("\ntransfer(address,uint256)", 2, "begins no declaration", "Begin with function"),
    ('[{"type": "function"}]', 1, "JSON", "cast interface"),
    ("function f((int,int) a)", 1, "tuple", "struct Pair"),
    ("enum E { A }", 1, "no enums", "uint8"),
    ("function f(int[0] a)", 1, 'found "0"', "uint256[4]"),
    ("function f(int[999][999] a)", 1, "too large", "fewer"),
    ("function f(int a, bool a)", 1, "twice", "Rename"),
    ("function f(int contract)", 1, "keyword", "another name"),
    ("function f(uint)\nfunction f(uint256 a)", 2, "line 1 has f(uint256)", "Remove"),
    ("function burn(uint256)\nfunction collate_propagate_storage(bytes16)", 2, "selector of burn", "Rename"),
    ("error E()\nevent E()", 2, "declared already", "Rename"),
    ("constructor()\nconstructor(int)", 2, "line 1 has", "Remove"),
    ("event E(int indexed, int indexed, int indexed, int indexed)", 1, "too many indexed", "at most 3"),
    ("event E(int[] indexed a)", 1, "cannot be indexed", "hash"),
    ("receive() external", 1, "payable", "external payable"),
    ("struct S { S a; }", 1, '"S" is no type', "declared above"),
    ("interface I {\nfunction f();\n", 2, 'expected "}"', "interface"),
    ("function f();\n/* open", 2, "no end", "*/"),
    ("function zähle()", 1, "0xc3", "comment"),
)


class Files(unittest.TestCase):
    def bind(self, text, name="every.idl", code=0):
        self.path = self.enterContext(scratch()) / name
        self.path.write_bytes(text.encode())
        return run(TANDEM, "program", "bind", self.path, code=code).stderr

    def generated(self, suffix):
        return (self.path.parent / f"generated/{self.path.stem}.{suffix}").read_text()

    def test_a_complaint_has_file_line_and_remedy(self):
        for text, line, cause, remedy in COMPLAINTS:
            with self.subTest(text=text):
                first, second = self.bind(text, code=78).splitlines()
                self.assertIn(f"{self.path}:{line}: " if line else f"{self.path}: ", first)
                self.assertIn(cause, first)
                self.assertIn(remedy, second)
                self.assertFalse((self.path.parent / "generated").exists())
        self.assertIn("Name it like", self.bind(EVERY, "2 words.idl", code=78))

    def test_the_abi_file(self):
        self.bind(EVERY)
        abi = {entry.get("name", entry["type"]): entry for entry in json.loads(self.generated("json"))}

        def canonical(values):
            return "(" + ",".join(value["type"].replace("tuple", canonical(value.get("components", [])))
                                  for value in values) + ")"

        self.assertEqual("items" + canonical(abi["items"]["inputs"]), ITEMS)
        self.assertEqual([value["indexed"] for value in abi["Seen"]["inputs"]], [True] * 3 + [False] * 2)
        self.assertEqual([abi[name]["stateMutability"] for name in ("items", "pay", "fallback")],
                         ["view", "payable", "nonpayable"])

    def test_the_interface_and_a_file_from_windows_give_the_same(self):
        self.bind(EVERY)
        abi, interface = json.loads(self.generated("json")), self.generated("sol")
        self.bind(interface)
        self.assertEqual(json.loads(self.generated("json")), [one for one in abi if one["type"] != "constructor"])
        self.bind("\ufeff" + EVERY.replace("\n", "\r\n").replace(" ", "\u00a0"))
        self.assertEqual(self.generated("sol"), interface)


class Dispatch(unittest.TestCase):
    def check(self, main, source):
        made = project(self, TANDEM, {"every.idl": EVERY, main: source.replace("ZERO(", f"{ZERO}(")})
        self.assertEqual(made.make(), "", "no warning")
        begin = "--constructor", encode(200).hex()

        def gives(data, *values):
            self.assertEqual(made.outputs(*begin, *data.split()), [encode(*values)])

        def fails(data, reason):
            self.assertIn(reason, made.call(*begin, *data.split(), code=1).split("\ncall: ")[1], data)

        least = [0, -2**23, 0, -2**127, 0, -2**255, 0, 0]
        most = [255, 2**23 - 1, 2**64 - 1, 2**127 - 1, 2**200 - 1, 2**255 - 1, 1, 2**160 - 1]
        for limits, step in (least, -1), (most, 1):
            values = [value % 2**256 for value in limits]
            gives(calldata(NUMBERS, *values), *values)
            for i in 0, 1, 2, 3, 4, 6, 7:
                fails(calldata(NUMBERS, *values[:i], (values[i] + step) % 2**256, *values[i + 1:]), "bad calldata")
        fails(calldata(NUMBERS, *[0] * 8)[:-2], "bad calldata")
        self.assertIn("bad calldata", made.call("--constructor", encode(256).hex(), code=1))

        values = LIST, bytes(range(33)), (b"one", b"x" * 32)
        whole = calldata(ITEMS, *values)
        gives(whole, *values)
        gives(calldata(ITEMS, [], b"", (b"", b"")), [], b"", (b"", b""))
        for at in range(10, len(whole), 64):
            fails(whole[:at + 62], "bad calldata")
        for index in range(7):  # the offsets and the length that lead to the first item
            for wrong in 2**256 - 32, 2**32 - 32, 2**27:
                fails(whole[:10 + 64 * index] + word(wrong).hex() + whole[74 + 64 * index:], "bad calldata")
        fails(whole.replace("61626300", "61626301"), "bad calldata")

        said = made.call(*begin, calldata(RELAY, 0, LIST))
        log = [encode(b"a", True).hex(), topic("Seen(string,int24,bytes3,string,bool)")[2:], keccak(LIST[0][0]).hex(),
               word(2**256 - 2).hex(), word(TAG).hex()]
        self.assertEqual(re.findall(r" 0x(\w*)", said), [encode(LIST).hex(), *log, *log])
        fails(calldata(RELAY, 0x1234, LIST), "the callee has no code")
        fails(calldata(RELAY, 2, LIST), "bad return data")  # SHA-256 answers with one word
        gives(calldata("narrow()"), 200)
        fails(calldata("narrow(uint32)", 2**24), "does not fit")
        for deep in False, True:
            fails(calldata("refuse(string,bool)", b"why", deep), calldata("Refused(string,uint8)", b"why", 7))

        def poke(callee=0, code=None):
            return calldata("poke(address,bytes)", callee, bytes.fromhex(creation(code)[2:]) if code else b"")

        for callee in 2, 3, 4, 0x1234:  # the precompiles answer, but have no code
            with self.subTest(callee=callee):
                fails(poke(callee), "the callee has no code")
        for size in 0, 0x6000:
            made.call(*begin, poke(code=f"0x61{size:04x}5ff3"))
        for size in 0x4000, 0x6000:  # a revert with ab00…, as large as the heap and larger
            with self.subTest(size=size):
                fails(poke(code=f"0x60ab5f5361{size:04x}5ffd"), "output 0xab" + "00" * 0x3fff)

        gives(f"--value 5 {calldata('pay(bool)', False)}", 5)
        gives(f"--value 5 {calldata('pay(bool)', True)}", 2)
        fails(f"--value 5 {calldata('narrow()')}", "no ether")
        fails("--value 5 0x01", "no ether")
        self.assertRegex(made.call(*begin, "--value", 5, "0x"), r"  log +0x\n$")
        fails(calldata(f"{ZERO}()"), "zero")
        fails(calldata(f"{ZERO}()").removesuffix("00"), "fallback")

    def test_in_c(self):
        self.check("main.c", IN_C)

    @needs_rust
    def test_in_rust(self):
        self.check("main.rs", IN_RUST)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
