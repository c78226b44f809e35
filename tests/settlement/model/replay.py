"""Sends traces of the model to the contracts, through replay/Replay.t.sol."""
import functools
import json
import shutil

from tests.lib.anvil import artifact
from tests.lib.paths import FORGE, FORGE_OUT, ROOT, scratch
from tools.lib import abi
from tools.lib.process import run

TEST = "tests/settlement/model/replay/Replay.t.sol"
PROFILE = {"FOUNDRY_PROFILE": "replay"}
RELEASES = ["a new deployment", "an upgrade of 0.1", "an upgrade of 0.2", "an upgrade of 0.3"]
REFUSING = ["IChain", "Council", "Scheduler", "Timelock", "Registry", "VerifierHub"]
# What forge needs to run the replay elsewhere. Folders are copied without their tests, which import more.
COPIED = ["foundry.toml", "tools/solc.mjs", "node_modules/@openzeppelin", "settlement/contracts", "settlement/released",
          "tests/settlement/l1", "tests/settlement/model/replay", TEST, "build/forge/cache", "build/forge/out"]


def build():
    run(FORGE, "build", "--quiet", "settlement/contracts", TEST, env=PROFILE, cwd=ROOT, timeout=None)


def signature(item):
    def types(items):
        return "(" + ",".join(i["type"].replace("tuple", types(i.get("components", []))) for i in items) + ")"
    return item["name"] + types(item["inputs"])


@functools.cache
def harness(name):
    return next(item for item in json.loads((FORGE_OUT / "Replay.t.sol/Replay.json").read_text())["abi"]
                if item.get("name") == name)


@functools.cache
def selectors():
    """Of errors, by name."""
    return {"": "0x00000000"} | {item["name"]: abi.topic(signature(item))[:10] for contract in REFUSING
                                 for item in artifact(contract)["abi"] if item["type"] == "error"}


def typed(value, kind):
    """A value of the model as tools.lib.abi takes it. Solidity's names may end in an underscore."""
    if isinstance(value, list):
        return [typed(item, kind) for item in value]
    if isinstance(value, dict):
        return tuple(typed(value[member["name"].rstrip("_")], member) for member in kind["components"])
    return int.from_bytes(value.encode().ljust(32, b"\0"), "big") if isinstance(value, str) else int(value)


def views(step):
    """The name and the value of each word that the contracts must show after a step."""
    expected = step["expected"]
    records = [*((f"chain {i}", "chainView", view) for i, view in enumerate(expected["chains"])),
               ("council", "councilView", expected["council"]),
               *((f"operation {i}", "operationView", view) for i, view in enumerate(expected["operations"]))]
    return [(f"{owner}'s {member['name']}", int(view[member["name"]])) for owner, function, view in records
            for member in harness(function)["outputs"][0]["components"]]


def calldata(step):
    function = harness("step")
    return abi.calldata(signature(function), typed(step["call"], function["inputs"][0]),
                        selectors()[step["verdict"]].ljust(66, "0"), len(step["expected"]["operations"]),
                        b"".join(abi.word(value) for _, value in views(step)))


def length_on(release, trace):
    """Validators that came from release 0.1 leave through its registry, which the model lacks."""
    leaves = (n for n, step in enumerate(trace.steps)
              if release == 1 and (step["call"]["name"], step["call"]["chain"]) == ("Registry.unstake", 0))
    return next(leaves, len(trace.steps))


def difference(step, failure):
    """What the revert data of Replay.step says."""
    if failure[:4].hex() != abi.calldata(signature(harness("Differs")))[2:]:
        return f"the replay itself reverts: {failure!r}"
    error, _, _, *words = abi.words("0x" + failure[4:].hex())
    got = f"0x{error:064x}"[:10]
    name = next((name for name, selector in selectors().items() if selector == got), got)
    if name != step["verdict"]:
        return f"{step['call']['name']} is {name or 'accepted'}, and in the model {step['verdict'] or 'accepted'}"
    return f"after {step['call']['name']}, " + "; ".join(f"{view} is {word}, and in the model {value}"
                                                         for (view, value), word in zip(views(step), words)
                                                         if word != value)


def replay(traces_on, root=ROOT):
    """`traces_on` has a list of traces for each of RELEASES. Returns the number of steps that agreed, and for each
    trace that differs a sentence, followed by its calls."""
    with scratch(dir=root / "build") as folder:
        lines = {id(trace): [calldata(step) + "\n" for step in trace.steps]
                 for trace in {id(trace): trace for traces in traces_on for trace in traces}.values()}
        for release, traces in enumerate(traces_on):
            for number, trace in enumerate(traces):
                (folder / f"{release}-{number}").write_text("".join(lines[id(trace)][:length_on(release, trace)]))
        done = run(FORGE, "test", "--root", root, "--json", "-vv", "--match-path", TEST, cwd=root, code=None,
                   env=PROFILE | {"MODEL_TRACES": folder}, timeout=None)
    assert done.stdout.startswith("{"), done.text()
    ((result,),) = [suite["test_results"].values() for suite in json.loads(done.stdout).values()]
    events = [log["data"] for log in result["logs"] if log["topics"][0] == abi.topic(signature(harness("Replayed")))]
    assert len(events) == sum(map(len, traces_on)), f"the replay stopped after {len(events)} traces: {result['reason']}"
    agreed, differences = 0, []
    for data in events:
        release, number, steps, _, size, *_ = abi.words(data)
        trace = traces_on[release][number]
        agreed += steps
        if size > 0:
            what = difference(trace.steps[steps], bytes.fromhex(data[2:])[5 * 32:][:size])
            differences.append(f"On {RELEASES[release]}, {what}.\n{trace.story(steps + 1)}")
        else:
            assert steps == length_on(release, trace), "the replay left steps out"
    return agreed, differences


def replay_with_faults(traces_on, changes):
    """The same on a copy of the contracts. Each change is a source's name, a piece of it, and what replaces that."""
    with scratch(dir=ROOT / "build") as copy:
        for name in COPIED:
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            if (ROOT / name).is_dir():
                shutil.copytree(ROOT / name, copy / name, ignore=shutil.ignore_patterns("*.t.sol"))
            else:
                shutil.copy2(ROOT / name, copy / name)
        for source, right, wrong in changes:
            path = copy / "settlement/contracts/chain" / source
            text = path.read_text()
            assert text.count(right) == 1, f"{source} must contain this once: {right}"
            path.write_text(text.replace(right, wrong))
        return replay(traces_on, copy)
