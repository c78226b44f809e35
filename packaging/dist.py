#!/usr/bin/env python3
"""Make a tarball of a built tree, which runs wherever it is unpacked. `make dist` and `make gpu-kit` call this."""
import argparse
import dataclasses
import gzip
import hashlib
import io
import lzma
import os
import pathlib
import re
import shutil
import sys
import tarfile
import tempfile

sys.dont_write_bytecode = True

import layout  # noqa: E402

# Only the units name it.
PREFIX = "/opt/tandem"
LIBRARIES = "lib/tandem/libraries"
NOTICES = "share/doc/tandem/libraries"
# The C library must match the system's loader and name services. Every Debian has both packages.
SYSTEM_PACKAGES = ("libc6", "libgcc-s1")
GLIBC_MINOR = 35  # of Ubuntu 22.04
# The start of a CUDA fat binary: its magic number, version and header size.
FATBIN = bytes.fromhex("50ed55ba01001000")
KIT = "tandem-gpu-kit"
KIT_BYTES_MAX = 32_000_000
KIT_PROGRAMS = ("packaging/tandem", "packaging/tandem-js", "tests/prover/cuda/test_prover_cuda")
# A file of this size is compressed by itself, and then only once.
PIECE_BYTES = 1 << 18
NOTICE = """\
{folder} has these shared libraries, unchanged from Debian's packages. You may replace them.
PACKAGE.copyright has each one's licence, and common-licenses the texts that those refer to.
`apt-get source SOURCE=VERSION` fetches its source code, which the GPL and LGPL oblige you to offer
if you pass this tarball on.

"""


@dataclasses.dataclass(frozen=True)
class Target:
    """The system whose libraries the programs take: this one, or the one that arm64.sh has unpacked."""
    programs: pathlib.Path
    root: pathlib.Path = pathlib.Path("/")
    machine: str = os.uname().machine

    def query(self, *words: str) -> str:
        return layout.output("dpkg-query", f"--admindir={self.root / 'var/lib/dpkg'}", *words)

    def loaded(self, program: pathlib.Path) -> dict[str, pathlib.Path]:
        """By the name that is asked for, each shared library of the program, also the indirect ones."""
        loader = self.root / "lib/ld-linux-aarch64.so.1"
        lister = ["ldd"] if self.root == Target.root else ["qemu-aarch64", "-L", str(self.root), str(loader), "--list"]
        found = re.findall(r"^\t([^/\s]+) => /(.*) \(0x", layout.output(*lister, program), re.M)
        return {name: (self.root / path).resolve() for name, path in found}

    def owners(self, libraries: list[pathlib.Path]) -> dict[pathlib.Path, str]:
        """The package of each. dpkg may know a file by another path, since /lib links to /usr/lib."""
        found = re.findall(r"^(\S+): /(.*)", self.query("--search", *(f"*/{path.name}" for path in libraries)), re.M)
        owner = {(self.root / path).resolve(): package for package, path in found}
        if strangers := [str(path) for path in libraries if path not in owner]:
            raise layout.Missing(f"no Debian package has {', '.join(strangers)}, so its licence is unknown")
        return owner


def libraries(target: Target, programs: list[pathlib.Path]) -> dict[str, layout.File]:
    """What a bare system lacks, and its licences."""
    paths = {name: path for one in programs for name, path in target.loaded(one).items()}
    owner = target.owners([*paths.values()])
    content, rows = {}, [("LIBRARY", "PACKAGE", "SOURCE=VERSION")]

    def credit(name: str, known_as: str) -> None:
        package = known_as.partition(":")[0]
        content[f"{NOTICES}/{package}.copyright"] = layout.built(target.root / "usr/share/doc" / package / "copyright")
        rows.append((name, package, target.query("--show", "--showformat", "${source:Package}=${source:Version}",
                                                 known_as)))
    for name, path in sorted(paths.items()):
        if owner[path].partition(":")[0] not in SYSTEM_PACKAGES:
            content[f"{LIBRARIES}/{name}"] = layout.File(path.read_bytes())
            credit(name, owner[path])
    credit("(in the programs)", "libevent-dev")
    for name, file in layout.copies(pathlib.Path("/usr/share"), "common-licenses/*").items():
        content[f"{NOTICES}/{name}"] = file
    table = "".join(f"{name:<26} {package:<22} {source}\n" for name, package, source in rows)
    return content | {f"{NOTICES}/README": layout.File((NOTICE.format(folder=LIBRARIES) + table).encode())}


def glibc_minor(content: dict[str, layout.File]) -> int:
    """The newest version of the C library that a program or library names."""
    return max(int(minor) for file in content.values() if file.content.startswith(b"\x7fELF")
               for minor in re.findall(rb"\0GLIBC_2\.(\d+)", file.content))


def relocated(program: pathlib.Path, stripped: bool = False) -> layout.File:
    """The program, loading its libraries from the tarball. Unlike DT_RUNPATH, DT_RPATH holds for theirs too."""
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(folder, program.name)
        if stripped:
            layout.output("strip", "-o", copy.with_suffix(".stripped"), program)
            program = copy.with_suffix(".stripped")
        layout.output("patchelf", "--force-rpath", "--set-rpath", f"$ORIGIN/../{LIBRARIES}", "--output", copy, program)
        return layout.built(copy, 0o755)


def tar_of(top: str, content: dict[str, layout.File], build: pathlib.Path) -> bytes:
    """Neither the user, the umask nor the order of files on disk shows in it."""
    seconds = int(os.environ.get("SOURCE_DATE_EPOCH") or (build / "tandem").stat().st_mtime)
    files = {pathlib.PurePath(top, name): file for name, file in content.items()}
    folders = {folder for path in files for folder in path.parents if folder.name}
    stream = io.BytesIO()
    with tarfile.open(fileobj=stream, mode="w") as tar:
        for path in sorted({*files, *folders}):
            file = files.get(path, layout.File(b"", 0o755))
            entry = tarfile.TarInfo(str(path))
            entry.type = tarfile.REGTYPE if path in files else tarfile.DIRTYPE
            entry.size, entry.mode, entry.mtime = len(file.content), file.mode, seconds
            tar.addfile(entry, io.BytesIO(file.content))
    return stream.getvalue()


def xz_of(tar: bytes, cache: pathlib.Path) -> bytes:
    """xz reads streams in a row as one. So the cache keeps a stream for each large file, and loses all others."""
    with tarfile.open(fileobj=io.BytesIO(tar)) as archive:
        cuts = [cut for entry in archive if entry.size >= PIECE_BYTES
                for cut in (entry.offset_data, entry.offset_data + entry.size)]
    streams = []
    for piece in (tar[begin:end] for begin, end in zip([0, *cuts], [*cuts, len(tar)])):
        streams.append(cache / hashlib.sha256(piece).hexdigest())
        if not streams[-1].exists():
            filters = [{"id": lzma.FILTER_X86}] * piece.startswith(b"\x7fELF") + [{"id": lzma.FILTER_LZMA2}]
            layout.write(cache, {streams[-1].name: layout.File(lzma.compress(piece, filters=filters))})
    for unused in {*cache.iterdir()} - {*streams}:
        unused.unlink()
    return b"".join(stream.read_bytes() for stream in streams)


def write(archive: pathlib.Path, packed: bytes) -> None:
    digest = f"{hashlib.sha256(packed).hexdigest()}  {archive.name}\n"
    layout.write(archive.parent, {archive.name: layout.File(packed),
                                  f"{archive.name}.sha256": layout.File(digest.encode())})


def make(build: pathlib.Path, target: Target, manual: pathlib.Path, anvil: pathlib.Path, folder: pathlib.Path,
         needs_kernels: bool) -> pathlib.Path:
    content = layout.files(build, PREFIX, manual) | layout.anvil(anvil)
    if target.machine != "x86_64":
        content.pop(f"lib/tandem/{layout.SIMULATOR}", None)
    has_kernels = FATBIN in layout.built(target.programs / "tandem").content
    if needs_kernels and not has_kernels:
        raise layout.Missing(f"{build}/tandem has no CUDA kernels; `make dist CUDA=disabled` does without them")
    programs = [target.programs / name for name in layout.PROGRAMS]
    content |= libraries(target, programs) | {f"bin/{program.name}": relocated(program) for program in programs}
    if (minor := glibc_minor(content)) > GLIBC_MINOR:
        print(f"dist: this tarball needs glibc 2.{minor}; one made on Debian 12 needs 2.{GLIBC_MINOR}", file=sys.stderr)
    top = f"tandem-{layout.version(build)}"
    archive = folder / f"{top}-linux-{target.machine}{'' if has_kernels else '-nocuda'}.tar.gz"
    if folder == target.programs.parent / "dist":  # where scripts expect one tarball; any other folder is the user's
        for older in folder.glob("tandem-*-linux-*.tar.gz*"):
            older.unlink()
    write(archive, gzip.compress(tar_of(top, content, build), compresslevel=6, mtime=0))
    return archive


def make_kit(build: pathlib.Path, anvil: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """The least that `tandem prover check` needs for all its parts. BUILD/kit also has it unpacked."""
    programs = [build / name for name in KIT_PROGRAMS]
    if FATBIN not in layout.built(programs[0]).content:
        raise layout.Missing(f"{build}/tandem has no CUDA kernels")
    content = layout.gpu_kit(build) | layout.anvil(anvil) | libraries(Target(build / "packaging"), programs)
    content |= {f"bin/{program.name}": relocated(program, stripped=True) for program in programs}
    packed = xz_of(tar_of(KIT, content, build), build / "kit/streams")
    if len(packed) > KIT_BYTES_MAX:
        raise OSError(f"the kit has {len(packed):,} bytes, and may have {KIT_BYTES_MAX:,}")
    shutil.rmtree(build / "kit" / KIT, ignore_errors=True)
    layout.write(build / "kit" / KIT, content)
    write(folder / f"{KIT}.tar.xz", packed)
    return folder / f"{KIT}.tar.xz"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build"))
    parser.add_argument("--out", type=pathlib.Path, help="the tarball's folder; BUILD/dist")
    parser.add_argument("--manual", type=pathlib.Path, help="the output of `make docs`; BUILD/manual")
    parser.add_argument("--anvil", type=pathlib.Path, default=layout.ANVIL_PROGRAM)
    parser.add_argument("--without-kernels", action="store_true", help="accept a build without CUDA kernels")
    parser.add_argument("--arm64", type=pathlib.Path, help="take programs and anvil from this folder of arm64.sh")
    parser.add_argument("--gpu-kit", action="store_true", help="only what tests a GPU, by default into BUILD/kit")
    options = parser.parse_args()
    build, cross = options.build.absolute(), options.arm64 and options.arm64.resolve()
    target = Target(cross / "packaging", cross / "sysroot", "aarch64") if cross else Target(build / "packaging")
    try:
        print(make_kit(build, options.anvil, options.out or build / "kit") if options.gpu_kit else
              make(build, target, options.manual or build / "manual", cross / "anvil" if cross else options.anvil,
                   options.out or (cross or build) / "dist", not options.without_kernels and not cross))
    except (layout.Missing, OSError) as error:
        print(f"dist: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
