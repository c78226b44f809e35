"""What PTX's integer instructions do, as C. An opcode is known only if a pattern matches it with all its modifiers.
Source: NVIDIA, Parallel Thread Execution ISA, "Instruction Set"."""
import functools
import re

INTEGER, SIGNED, BITS, ANY = (rf"\.([{kinds}](?:16|32|64))" for kinds in ("su", "s", "b", "bsu"))
LOGICAL = r"\.(pred|b16|b32|b64)"
STORED = r"\.([bsu](?:8|16|32|64))"

LOW = "(uint64_t){0} * {1}"
WIDE = "({wide}){0} * {1}"
HIGH = "(uint64_t)(" + WIDE + " >> {bits})"
PAIR = "((uint64_t){1} << 32 | {0})"

# Opcode; types of the result and the operands, T being the opcode's and W twice as wide; the result.
EXPRESSIONS = [
    ("add" + INTEGER, "T T T", "(uint64_t){0} + {1}"),
    ("sub" + INTEGER, "T T T", "(uint64_t){0} - {1}"),
    (r"mul\.lo" + INTEGER, "T T T", LOW),
    (r"mul\.hi" + INTEGER, "T T T", HIGH),
    (r"mul\.wide\.([su](?:16|32))", "W T T", WIDE),
    (r"mad\.lo" + INTEGER, "T T T T", LOW + " + {2}"),
    (r"mad\.hi" + INTEGER, "T T T T", HIGH + " + {2}"),
    (r"mad\.wide\.([su](?:16|32))", "W T T W", WIDE + " + (uint64_t){2}"),
    ("div" + INTEGER, "T T T", "{0} / ptx_divisor({1}, {line})"),
    ("rem" + INTEGER, "T T T", "{0} % ptx_divisor({1}, {line})"),
    ("neg" + SIGNED, "T T", "-(uint64_t){0}"),
    ("abs" + SIGNED, "T T", "{0} < 0 ? -(uint64_t){0} : {0}"),
    ("min" + INTEGER, "T T T", "{0} < {1} ? {0} : {1}"),
    ("max" + INTEGER, "T T T", "{0} > {1} ? {0} : {1}"),
    ("and" + LOGICAL, "T T T", "{0} & {1}"),
    ("or" + LOGICAL, "T T T", "{0} | {1}"),
    ("xor" + LOGICAL, "T T T", "{0} ^ {1}"),
    ("not" + BITS, "T T", "~{0}"),
    (r"not\.(pred)", "T T", "!{0}"),
    (r"lop3\.(b32)", "T T T T T", "ptx_lop3({0}, {1}, {2}, {3})"),
    ("shl" + BITS, "T T u32", "{1} < {bits} ? (uint64_t){0} << {1} : 0"),
    ("shr" + SIGNED, "T T u32", "{0} >> ({1} < {bits} ? {1} : {bits} - 1)"),
    (r"shr\.([ub](?:16|32|64))", "T T u32", "{1} < {bits} ? {0} >> {1} : 0"),
    (r"shf\.l\.wrap\.(b32)", "T T T T", PAIR + " << {2} % 32 >> 32"),
    (r"shf\.r\.wrap\.(b32)", "T T T T", PAIR + " >> {2} % 32"),
    (r"shf\.l\.clamp\.(b32)", "T T T T", PAIR + " << ({2} < 32 ? {2} : 32) >> 32"),
    (r"shf\.r\.clamp\.(b32)", "T T T T", PAIR + " >> ({2} < 32 ? {2} : 32)"),
    (r"prmt\.(b32)", "T T T T", "ptx_prmt(" + PAIR + ", {2})"),
    ("popc" + BITS, "u32 T", "__builtin_popcountll({0})"),
    ("clz" + BITS, "u32 T", "{bits} - ptx_length({0})"),
    ("brev" + BITS, "T T", "ptx_brev({0}, {bits})"),
    ("bfind" + INTEGER, "u32 T", "ptx_bfind({0}, {bits}, false)"),
    (r"bfind\.shiftamt" + INTEGER, "u32 T", "ptx_bfind({0}, {bits}, true)"),
    (r"bfe\.(u32|u64)", "T T u32 u32", "ptx_bfe({0}, {1}, {2}, false)"),
    (r"bfe\.(s32|s64)", "T T u32 u32", "ptx_bfe({0}, {1}, {2}, true)"),
    ("bfi" + BITS, "T T T u32 u32", "ptx_bfi({0}, {1}, {2}, {3})"),
    ("selp" + ANY, "T T T pred", "{2} ? {0} : {1}"),
    (r"mov\.(pred)", "T T", "{0}"),
] + [(rf"setp\.(?:{names})" + ANY, "pred T T", f"{{0}} {sign} {{1}}") for names, sign in
     {"eq": "==", "ne": "!=", "lt|lo": "<", "le|ls": "<=", "gt|hi": ">", "ge|hs": ">="}.items()]

ATOMICS = {"add": "(uint64_t)old + b", "min": "b < old ? b : old", "max": "b > old ? b : old",
           "and": "old & b", "or": "old | b", "xor": "old ^ b", "exch": "b"}

# Pattern and function. That takes a translate.Statement and the pattern's groups, and returns C.
HANDLERS = []


class Unsupported(Exception):
    """PTX that this translator does not know."""


def bits_of(kind):
    return 1 if kind == "pred" else int(kind[1:])


def c_type(kind):
    return "bool" if kind == "pred" else f"{'' if kind[0] == 's' else 'u'}int{kind[1:]}_t"


def handles(pattern):
    def register(function):
        HANDLERS.append((pattern, function))
        return function
    return register


@functools.cache
def handler_of(opcode):
    for pattern, function in HANDLERS:
        if match := re.fullmatch(pattern, opcode):
            return lambda s: function(s, *match.groups())
    raise Unsupported(f"unknown instruction or modifier {opcode}")


def elements(operand):
    return operand.strip("{}").split(",")


# ---- registers

def expression(signature, template, s, kind):
    wide = f"{kind[0]}{2 * bits_of(kind)}"
    result, *kinds = ({"T": kind, "W": wide}.get(word, word) for word in signature.split())
    to, *sources = s.operands(1 + len(kinds))
    return s.write(to, result,
                   template.format(*map(s.read, sources, kinds), bits=bits_of(kind), wide=c_type(wide), line=s.line))


HANDLERS += [(pattern, functools.partial(expression, *rest)) for pattern, *rest in EXPRESSIONS]


@handles(r"(add|sub|mad)(c)?(\.lo|\.hi)?(\.cc)?\.([su](?:32|64))")
def with_carry(s, name, carry_in, half, carry_out, kind):
    to, *sources = s.operands(4 if half else 3)
    values, bits = [s.read(source, kind) for source in sources], bits_of(kind)
    sign = "-" if name == "sub" else "+"
    if half:
        values[:2] = [(LOW if half == ".lo" else HIGH).format(*values, bits=bits, wide=c_type(f"{kind[0]}{2 * bits}"))]
    if carry_in:
        # The flag that a device keeps after a subtraction need not be the borrow of the manual.
        if s.kernel.carry_sign != sign:
            raise Unsupported("a carry taken for a borrow, or the reverse, or never set")
        values.append(s.read("CC.CF", "pred"))
    code = f"uint{2 * bits}_t sum = (uint{2 * bits}_t)" + f" {sign} ".join(f"(uint{bits}_t)({v})" for v in values) + ";"
    if carry_out:
        s.kernel.carry_sign = sign
        code += s.write("CC.CF", "pred", f"sum >> {bits}")
    return code + s.write(to, kind, "sum")


@handles(r"dp(4a|2a\.lo|2a\.hi)\.([su])32\.([su])32")
def dot_product(s, form, sign_a, sign_b):
    """The bytes or halves of a, with bytes of b."""
    to, *sources = s.operands(4)
    a, b, total = (s.read(source, "u32") for source in sources)
    bits, first = {"4a": (8, 0), "2a.lo": (16, 0), "2a.hi": (16, 2)}[form]
    for i in range(32 // bits):
        total += f" + ({c_type(f'{sign_a}{bits}')})({a} >> {bits * i})"
        total += f" * ({c_type(f'{sign_b}8')})({b} >> {8 * (first + i)})"
    return s.write(to, "u32", total)


@handles("mov" + ANY)
def move(s, kind):
    """Either side may be a vector of parts, the lowest first."""
    targets, sources = map(elements, s.operands(2))
    bits = bits_of(kind) // len(sources)
    whole = " | ".join(f"(uint64_t){s.read(part, f'b{bits}')} << {i * bits}" for i, part in enumerate(sources))
    bits = bits_of(kind) // len(targets)
    return "".join(s.write(part, f"b{bits}", f"({whole}) >> {i * bits}") for i, part in enumerate(targets))


@handles("cvt" + STORED + STORED)
def convert(s, result, kind):
    to, source = s.operands(2)
    return s.write(to, result, s.read(source, kind))


# ---- memory

@handles(r"cvta(\.to)?\.(global|shared|param)\.u64")
def convert_address(s, inward, space):
    to, source = s.operands(2)
    return s.write(to, "u64", f"{s.read(source, 'u64')} {'-' if inward else '+'} PTX_WINDOW(PTX_{space.upper()})")


def access(s, space, how, address, kind, count=1):
    """Declares `at`."""
    return (f"{c_type(kind)} *at = ptx_at(PTX_{(space or 'generic').upper()}, PTX_{how}, {s.address(address)}, "
            f"{count * bits_of(kind) // 8}, {s.line});")


@handles(r"ld(?:\.(global|shared|param))?(?:\.c[ags])?(\.nc)?(?:\.v[24])?" + STORED)
def load(s, space, non_coherent, kind):
    targets, (address,) = map(elements, s.operands(2))
    return (access(s, space, "READ_NC" if non_coherent else "READ", address, kind, len(targets))
            + "".join(s.write(to, kind, f"at[{i}]") for i, to in enumerate(targets)))


@handles(r"ld\.const" + STORED)
def load_constant(s, kind):
    """Constants lie among the tables."""
    return load(s, "global", None, kind)


@handles(r"st(?:\.(global|shared))?(?:\.c[gs])?(?:\.v[24])?" + STORED)
def store(s, space, kind):
    (address,), sources = map(elements, s.operands(2))
    return (access(s, space, "WRITE", address, kind, len(sources))
            + "".join(f"at[{i}] = {s.read(source, kind)};" for i, source in enumerate(sources)))


@handles(rf"(atom|red)(?:\.(global|shared))?\.({'|'.join(ATOMICS)})\.([bsu](?:32|64))")
def atomic(s, name, space, operation, kind):
    to, address, source = s.operands(3) if name == "atom" else ["_", *s.operands(2)]
    return (access(s, space, "ATOMIC", address, kind)
            + f"{c_type(kind)} old = *at, b = {s.read(source, kind)}; *at = {ATOMICS[operation]};"
            + s.write(to, kind, "old"))


# ---- control

@handles(r"bra(\.uni)?")
def branch(s, uniform):
    if uniform and s.guard:
        raise Unsupported("bra.uni under a predicate: nothing checks that it is uniform")
    return s.jump(*s.operands(1))


@handles("(ret|exit|trap)")
def end(s, name):
    s.operands(0)
    s.continues = False
    return f'ptx_refuse({s.line}, "trap");' if name == "trap" else "return PTX_EXITED;"


@handles(r"(?:bar|barrier)\.sync")
def barrier(s):
    if s.operands(1) != ["0"]:
        raise Unsupported("a barrier other than 0")
    return s.wait("PTX_AT_BARRIER")


@handles(r"activemask\.b32")
def active_mask(s):
    return s.wait("PTX_AT_ACTIVEMASK") + s.write(*s.operands(1), "b32", "t->answer")


@handles(r"match\.any\.sync\.(b32|b64)")
def match_any(s, kind):
    to, value, mask = s.operands(3)
    return (f"t->value = {s.read(value, kind)}; t->mask = {s.read(mask, 'b32')};"
            + s.wait("PTX_AT_MATCH") + s.write(to, "b32", "t->answer"))
