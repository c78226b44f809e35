"""The storage layouts of a checkout's compiled contracts."""
import json


def places(types, kind, path):
    """(path, description) of everything within a value of that type."""
    node = types[kind]
    for member in node.get("members", []):
        yield from variable(types, member, f"{path}.")
    if "value" in node:
        yield f"{path}[key]", name_of(types[node["key"]])
        yield f"{path}[]", name_of(types[node["value"]])
        yield from places(types, node["value"], f"{path}[]")
    if "base" in node:  # a struct in an array cannot grow, since later elements would move
        yield f"{path}[]", f"{name_of(types[node['base']])} of {types[node['base']]['numberOfBytes']} bytes"
        yield from places(types, node["base"], f"{path}[]")


def name_of(node):
    """Without the names of structs, enums and interfaces, which do not affect storage."""
    if "base" in node:
        return "array" + node["label"][node["label"].rindex("["):]
    return node["label"].split("(")[0].split()[0].replace("contract", "address")


def variable(types, entry, prefix=""):
    path = prefix + entry["label"]
    yield path, f"slot {entry['slot']}, offset {entry['offset']}: {name_of(types[entry['type']])}"
    yield from places(types, entry["type"], path)


def layouts(checkout):
    """For each contract that has storage, the place and type of every variable and member, by its path."""
    found = {}
    for source in sorted((checkout / "settlement/contracts").rglob("*.sol")):
        for artifact in sorted((checkout / "build/forge/out" / source.name).glob("*.json")):
            layout = json.loads(artifact.read_text())["storageLayout"]
            if layout["storage"]:
                found[artifact.stem] = dict(row for entry in layout["storage"]
                                            for row in variable(layout["types"], entry))
    return found
