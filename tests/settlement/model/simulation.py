"""Random traces of the Quint model, read from what `reported` in main.qnt prints."""
import dataclasses
import json
import pathlib
import re
import tempfile

from tools.lib.process import run

HERE = pathlib.Path(__file__).resolve().parent
QUINT = HERE / "node_modules/.bin/quint"
STEPS_MAX = 10_000  # a run ends by itself long before
ENVIRONMENT = {"FORCE_COLOR": 0, "NODE_OPTIONS": "--max-semi-space-size=64"}


@dataclasses.dataclass
class Trace:
    planted: str
    wanted: list  # all witnesses
    steps: list = dataclasses.field(default_factory=list)

    def broken(self):
        """The numbers of the properties that fail. A trace ends at its first violation."""
        return self.steps[-1]["broken"]

    def story(self, count=None):
        """The first `count` calls, each with the fields that it uses."""
        def line(number, step):
            fields = ", ".join(f"{key}={value}" for key, value in step["call"].items() if value and key != "name")
            return f"{number:3} {step['call']['name']}({fields}) {step['verdict']}"
        return "\n".join(line(number, step) for number, step in enumerate(self.steps[:count]))


def parse(text):
    """A value as Quint prints it."""
    text = re.sub(r"Set\(([^)]*)\)", r"[\1]", text)
    return json.JSONDecoder().raw_decode(re.sub(r"(\w+):", r'"\1":', text).strip())[0]


def simulate(runs, seed):
    """The traces of this many runs. Quint's default backend would download a program."""
    # Into a file: Quint exits with status 0 and drops whatever a full pipe has not taken.
    with tempfile.TemporaryFile("w+", encoding="utf-8") as output:
        run(QUINT, "run", "main.qnt", "--backend", "typescript", "--step", "stepWithPlanted",
            "--invariant", "reported", "--max-samples", runs, "--max-steps", STEPS_MAX, "--seed", seed,
            "--verbosity", 1, cwd=HERE, env=ENVIRONMENT, timeout=None, stdout=output)
        output.seek(0)
        return traces_in(output.read())


def traces_in(output):
    traces = []
    for record in re.split(r"^> ", output, flags=re.M)[1:]:
        kind, text = record.split(maxsplit=1)
        if kind == "trace":
            traces.append(Trace(**parse(text)))
        else:
            traces[-1].steps.append(parse(text))
    return traces
