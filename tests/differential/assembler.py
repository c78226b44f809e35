"""EVM code from text: numbers are pushed, `:x` is a label and `@x` its offset."""
from tools.lib import abi

RUNS = {
    0x00: "STOP ADD MUL SUB DIV SDIV MOD SMOD ADDMOD MULMOD EXP SIGNEXTEND UNDEFINED",
    0x10: "LT GT SLT SGT EQ ISZERO AND OR XOR NOT BYTE SHL SHR SAR CLZ",
    0x20: "KECCAK",
    0x30: "ADDRESS BALANCE ORIGIN CALLER CALLVALUE CALLDATALOAD CALLDATASIZE CALLDATACOPY CODESIZE CODECOPY GASPRICE "
          "EXTCODESIZE EXTCODECOPY RETURNDATASIZE RETURNDATACOPY EXTCODEHASH BLOCKHASH COINBASE TIMESTAMP NUMBER "
          "PREVRANDAO GASLIMIT CHAINID SELFBALANCE BASEFEE BLOBHASH BLOBBASEFEE",
    0x50: "POP MLOAD MSTORE MSTORE8 SLOAD SSTORE JUMP JUMPI PC MSIZE GAS JUMPDEST TLOAD TSTORE MCOPY",
    0x90: "SWAP1",
    0xa0: "LOG0 LOG1 LOG2 LOG3 LOG4",
    0xf0: "CREATE CALL CALLCODE RETURN DELEGATECALL CREATE2",
    0xfa: "STATICCALL",
    0xfd: "REVERT INVALID SELFDESTRUCT",
}
OPCODES = {name: first + i for first, names in RUNS.items() for i, name in enumerate(names.split())}
PUSH0 = 0x5f


def word(value) -> str:
    return f"0x{value:064x}"


def assemble(text) -> bytes:
    labels: dict[str, int] = {}
    for _ in range(2):  # the first pass finds the labels
        code = bytearray()
        for token in text.split():
            if token[0] == ":":
                labels[token[1:]] = len(code)
                code.append(OPCODES["JUMPDEST"])
            elif token[0] == "@":
                code += bytes([PUSH0 + 2]) + labels.get(token[1:], 0).to_bytes(2)
            elif token[0].isdigit():
                size = (int(token, 0).bit_length() + 7) // 8
                code += bytes([PUSH0 + size]) + int(token, 0).to_bytes(size)
            else:
                code.append(OPCODES[token])
    return bytes(code)


def code_of(text) -> str:
    return "0x" + assemble(text).hex()


def put(data) -> str:
    """Writes it to the start of the memory."""
    return "".join(f"0x{data[at:at + 32].ljust(32, bytes(1)).hex()} {at} MSTORE " for at in range(0, len(data), 32))


def call(to, op="CALL", value=0, gas="GAS", data=b"\xaa\xbb\xcc\xdd" + bytes(32)) -> str:
    return put(data) + f"32 0 {len(data)} 0 {value if op in ('CALL', 'CALLCODE') else ''} {to} {gas} {op} POP "


def create(init, value=0, salt=None) -> str:
    return put(init) + (f"{len(init)} 0 {value} CREATE " if salt is None else f"{salt} {len(init)} 0 {value} CREATE2 ")


def deploying(code, first="") -> bytes:
    return assemble(f"{first} {put(code)} {len(code)} 0 RETURN")


def returning(*values) -> str:
    return "".join(f"{value} {32 * i} MSTORE " for i, value in enumerate(values)) + f"{32 * len(values)} 0 RETURN"


def reverting(signature, value) -> str:
    data = bytes.fromhex(abi.calldata(signature, value)[2:])
    return put(data) + f"{len(data)} 0 REVERT"


def refusing(reason: bytes) -> str:
    return reverting("Error(string)", reason)
