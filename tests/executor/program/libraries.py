#!/usr/bin/env python3
"""Public libraries run unchanged as native programs, and solc agrees with the generated files: `make kit-walk`.
It gets cJSON and LZ4 from Debian's source packages, and two crates with Cargo.  Usage: libraries.py TANDEM"""
import hashlib
import json
import pathlib
import re
import sys
import tarfile

from tests.lib.counted import expect, passed
from tests.lib.paths import ROOT, scratch
from tests.lib.programs import RUST, Project
from tools.lib.abi import calldata, encode
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv[-1]).resolve()
MAIN = "\nvoid tandem_main(bool constructor) { use_dispatch(constructor); }\n"
CJSON = """#include "cJSON.h"
#include "generated/use.h"
struct abi_string use_on_total(struct abi_string text)
{
    cJSON *order = cJSON_Parse(text.text), *item;
    double total = 0;
    tandem_require(order != NULL, "not JSON");
    cJSON_ArrayForEach(item, cJSON_GetObjectItem(order, "prices"))
        total += item->valuedouble;
    cJSON_AddNumberToObject(order, "total", total);
    return abi_string_of(cJSON_PrintUnformatted(order));
}"""
LZ4 = """#include <stdlib.h>
#include "lz4.h"
#include "generated/use.h"
struct abi_bytes use_on_pack(struct abi_bytes in)
{
    const int most = LZ4_compressBound(in.len);
    char *out = malloc(most);
    return (struct abi_bytes){(uint8_t *)out, LZ4_compress_default((const char *)in.data, out, in.len, most)};
}
struct abi_bytes use_on_unpack(struct abi_bytes in, uint32_t most)
{
    char *out = malloc(most);
    const int len = LZ4_decompress_safe((const char *)in.data, out, in.len, most);
    tandem_require(len >= 0, "damaged");
    return (struct abi_bytes){(uint8_t *)out, len};
}"""
CRATES = """#![no_std]
use num_bigint::BigUint;
use sha2::{Digest, Sha256};
use tandem::{String, Vec};
#[path = "generated/use.rs"]
mod bindings;
struct Main;
impl bindings::Program for Main {
    fn hash(data: Vec<u8>) -> Vec<u8> { Sha256::digest(data).to_vec() }
    fn power(base: Vec<u8>, exponent: u32, modulus: Vec<u8>) -> String {
        (BigUint::from_bytes_be(&base).pow(exponent) % BigUint::from_bytes_be(&modulus)).to_str_radix(10)
    }
}
tandem::entry!(bindings::dispatch::<Main>);
"""


def debian_sources(folder, wanted):
    """By package, its upstream files with these names. apt keeps its lists in the folder."""
    site, release = run("apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE)", "Identifier: Packages",
                        "Origin: Debian").stdout.split()[:2]
    (folder / "lists/partial").mkdir(parents=True)
    (folder / "sources.list").write_text(f"deb-src {site} {release} main\n")
    apt = ("apt-get", f"-oDir::Etc::SourceList={folder}/sources.list", f"-oDir::Etc::SourceParts={folder}/none",
           f"-oDir::State::Lists={folder}/lists", f"-oDir::Cache={folder}")
    run(*apt, "update")
    run(*apt, "source", "--download-only", *wanted, cwd=folder)
    found = {}
    for package, names in wanted.items():
        with tarfile.open(next(folder.glob(f"{package}_*.orig.tar.?z"))) as archive:
            found[package] = {name: archive.extractfile(file).read().decode() for file in archive
                              if (name := pathlib.Path(file.name).name) in names}
    return found


def report(what, made, call):
    size = len((made.folder / "program.hex").read_text()) // 2 - 1
    passed(f"{what}: {size:,} bytes of code, {int(re.findall('([0-9]+) gas', made.call(call))[-1]):,} gas a call")


def check_cjson(folder, sources):
    made = Project(TANDEM, folder, {**sources, "main.c": CJSON + MAIN,
                                    "use.idl": "function total(string text) pure returns (string)"})
    made.make()
    order = {"to": "Zoë", "prices": [1.5, -2e-3, 1e10], "rush": True, "note": None}
    call = calldata("total(string)", json.dumps(order, indent=1).encode())
    expect(json.loads(made.outputs(call)[0][64:].rstrip(b"\0")), {**order, "total": sum(order["prices"])}, "cJSON")
    assert "not JSON" in made.call(calldata("total(string)", b'{"a":'), code=1)
    report("cJSON parses and prints", made, call)


def check_lz4(folder, sources):
    made = Project(TANDEM, folder, {**sources, "main.c": LZ4 + MAIN, "use.idl": """
        function pack(bytes data) pure returns (bytes)
        function unpack(bytes data, uint32 most) pure returns (bytes)"""})
    made.make("STACK=20480")
    text = (ROOT / "LICENSE").read_bytes()[:4000]
    output = made.outputs(calldata("pack(bytes)", text))[0]
    packed = output[64:64 + int.from_bytes(output[32:64], "big")]
    assert 0 < len(packed) < 0.7 * len(text)
    expect(made.outputs(calldata("unpack(bytes,uint32)", packed, len(text))), [encode(text)], "LZ4")
    assert "damaged" in made.call(calldata("unpack(bytes,uint32)", packed, 100), code=1)
    report("LZ4 compresses and restores 4,000 bytes", made, calldata("pack(bytes)", text))


def check_crates(folder):
    made = Project(TANDEM, folder, {"main.rs": CRATES, "use.idl": """
        function hash(bytes data) pure returns (bytes)
        function power(bytes base, uint32 exponent, bytes modulus) pure returns (string)"""})
    run("cargo", "add", "--no-default-features", "sha2@=0.10.9", "num-bigint@=0.4.6", cwd=folder, env=RUST)
    manifest = folder / "Cargo.toml"
    manifest.write_text(manifest.read_text().replace("lto = true", 'lto = true\nopt-level = "s"'))
    made.make()
    data, modulus = bytes(range(200)), 2**521 - 1
    power = calldata("power(bytes,uint32,bytes)", data[:40], 9, modulus.to_bytes(66, "big"))
    expect(made.outputs(calldata("hash(bytes)", data), power),
           [encode(hashlib.sha256(data).digest()),
            encode(str(pow(int.from_bytes(data[:40], "big"), 9, modulus)).encode())], "the crates")
    assert str(pathlib.Path.home() / ".cargo").encode().hex() not in (folder / "program.hex").read_text()
    report("sha2 and num-bigint agree with Python", made, power)


def check_interface(folder):
    (folder / "every.idl").write_text(pathlib.Path(__file__).with_name("every.idl").read_text())
    run(TANDEM, "program", "bind", folder / "every.idl")
    request = {"language": "Solidity", "sources": {"I": {"content": (folder / "generated/every.sol").read_text()}},
               "settings": {"outputSelection": {"*": {"*": ["abi"]}}}}
    answer = run(ROOT / "tools/solc.mjs", "--standard-json", input=json.dumps(request)).json()
    own = [one for one in json.loads((folder / "generated/every.json").read_text()) if one["type"] != "constructor"]
    expect(answer.get("errors", []), [], "solc's complaints")
    expect(*(sorted(json.dumps(one, sort_keys=True) for one in abi)
             for abi in (own, answer["contracts"]["I"]["IEvery"]["abi"])), "the ABI")
    passed("solc compiles the interface, and gives the same ABI")


def main():
    with scratch() as folder:
        check_interface(folder)
        sources = debian_sources(folder / "apt", {"cjson": ("cJSON.c", "cJSON.h"), "lz4": ("lz4.c", "lz4.h")})
        check_cjson(folder / "cjson", sources["cjson"])
        check_lz4(folder / "lz4", sources["lz4"])
        check_crates(folder / "crates")


if __name__ == "__main__":
    main()
