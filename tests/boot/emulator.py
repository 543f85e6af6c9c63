# SPDX-License-Identifier: GPL-2.0-or-later
"""All that touches the kernel, on the kernels that Debian has: its package's own, emulated, with pytest inside.

debian_kernel_test.py runs them. The build is in $REGHA_BUILD, by default build/ of this tree.
Needs no KVM, and root only to download the kernel, once. The machine has one processor, no disk and no network: all its
files are in memory. Its clock counts instructions, so that no load of this host changes what is seen, and jumps to what
comes next when nothing happens.
"""
import collections
import ctypes
import importlib.metadata
import importlib.util
import lzma
import os
import pathlib
import py_compile
import re
import resource
import shutil
import signal
import stat
import subprocess
import sys
import sysconfig
import tempfile

from boot.nspawn_machine import debian_mirror
from paths import BUILD, ROOT
from processes import run
from waiting import LabError

CACHE = pathlib.Path("/var/cache/regha-lab")
PACKAGE = "linux-image-cloud-amd64"
MODULES = re.compile(r"crypto/crc32c|drivers/net/(macvlan|veth)\.|lib/libcrc32c|net/(802|llc)/|net/bridge/bridge\.|"
                     r"net/ipv4/(inet|tcp)_diag|net/(ipv4/|ipv6/|bridge/)?netfilter/nf")
TOOLS = "busybox cat chmod chown cut ip ls mkdir mount nft nsenter ping rm sh sleep sysctl unshare".split()
PROGRAMS = ("regha-net", "regha-vrrp")
NOT_NEEDED = ("config-", "site-packages", "test", "pydoc_data", "idlelib", "ensurepip", "tkinter", "lib-dynload/_t")
PYTEST_MODULES = ("_pytest", "iniconfig", "packaging", "pluggy", "py", "pygments", "pytest")
KIT_MODULES = ("isolation", "kernel", "paths", "processes", "waiting")
# A processor that takes 2^3 ns for an instruction, and has none that copies bytes one by one when it is emulated.
MACHINE = """-machine pc -accel tcg,tb-size=128 -cpu max,erms=off,fsrm=off,la57=off -icount shift=3,sleep=off -m 640 -nodefaults
    -no-user-config -nic none -display none -serial stdio -no-reboot""".split()
KERNEL_OPTIONS = "console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests init_on_alloc=0"
COMPUTING_S = 300

# Each part is a file of tests/vrrp and a selection of its tests, or all. This host's own kernel runs them, too.
PARTS = {
    "addresses": "net/namespaces_test.py hold_and_release leftovers foreign links guard",
    "by_hand": "net/by_hand_test.py",
    "breaker": "net/breaker_test.py cut forwarded",
    "share": """net/share_test.py connection_is_handed_to_the_serving_node_at_ingress
        only_the_port_is_served_without_the_address stray_packets_and_copies_of_syns_go_to_the_next_node
        each_copy_of_the_table_works_alone next_process_removes_what_is_no_longer_wanted""",
    "admission": "net/admission_test.py",
    "virtual_mac": "virtual_mac_test.py stops_clean removed_by_hand",
}
INIT = """#!/bin/busybox sh
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 HOME=/
busybox mount -t proc proc /proc
busybox mount -t sysfs sysfs /sys
busybox mount -t devtmpfs devtmpfs /dev
busybox mount -t tmpfs tmpfs /run
busybox mount -t tmpfs tmpfs /tmp
echo "KERNEL $(busybox uname -r)"
cd /regha
PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 python3 -m pytest --assert=plain --color=no {tests} </dev/null 2>&1
echo "END $?"
busybox poweroff -f
"""


# -- the kernel's package ------------------------------------------------------------------------

def apt(folder, program, *words, **options):
    """With sources and a state of its own: this host's may be those of another release."""
    settings = {"Dir::State": folder / "state", "Dir::State::status": folder / "status", "Dir::Cache": folder / "cache",
                "Dir::Etc::SourceList": folder / "sources.list", "Dir::Etc::SourceParts": "/dev/null",
                "APT::Architecture": "amd64", "APT::Sandbox::User": "root", "Acquire::Languages": "none"}
    return run(program, *(f"-o={key}={value}" for key, value in settings.items()), *words, seconds=600, **options)


def download(release, folder):
    """The unpacked package."""
    for name in ("state/lists/partial", "cache/archives/partial", "package"):
        (folder / name).mkdir(parents=True)
    (folder / "status").write_text("")
    (folder / "sources.list").write_text("deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] "
                                         f"{debian_mirror()} {release} main\n")
    apt(folder, "apt-get", "update", "-q")
    found = re.search(r"Depends: (linux-image-\S+)", apt(folder, "apt-cache", "depends", PACKAGE))
    apt(folder, "apt-get", "download", "-q", found[1], cwd=folder)
    run("dpkg-deb", "-x", next(folder.glob("*.deb")), folder / "package", seconds=600)
    return folder / "package"


def take_modules(package, kernel, wanted=MODULES):
    """Those that the tests may need, and the lists by which the kernel has them loaded."""
    modules = next(path for folder in ("lib", "usr/lib") for path in (package / folder / "modules").glob("*"))
    for path in (modules / "kernel").rglob("*.ko*"):
        name = str(path.relative_to(modules / "kernel"))
        if wanted.match(name):
            target = kernel / "lib/modules" / modules.name / name.removesuffix(".xz")
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(lzma.decompress(path.read_bytes()) if name.endswith(".xz") else path.read_bytes())
    for name in ("modules.builtin", "modules.order"):
        shutil.copy(modules / name, kernel / "lib/modules" / modules.name)
    run("busybox", "depmod", "-b", kernel, modules.name)


def find_kernel(release):
    """The folder with vmlinuz and lib/modules; downloaded once, and when other modules are wanted."""
    kernel = CACHE / f"kernel-{release}"
    stamp = kernel / "regha-stamp"
    if stamp.exists() and stamp.read_text() == MODULES.pattern:
        return kernel
    say(f"    downloading the kernel of {release}")
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE, prefix="kernel-") as folder:
        made = pathlib.Path(folder) / "kernel"
        package = download(release, pathlib.Path(folder))
        made.mkdir()
        shutil.copy(next((package / "boot").glob("vmlinuz-*")), made / "vmlinuz")
        take_modules(package, made)
        (made / stamp.name).write_text(MODULES.pattern)
        shutil.rmtree(kernel, ignore_errors=True)
        made.rename(kernel)
    return kernel


# -- its files -----------------------------------------------------------------------------------

class Files:
    """An initramfs, in the form of cpio that linux/Documentation/driver-api/early-userspace/buffer-format.rst says."""

    def __init__(self, path):
        self.file, self.names = open(path, "wb"), set()

    def put(self, name, mode, data=b"", mtime=0, device=(0, 0)):
        name = name.strip("/")
        if name in self.names:
            return
        if "/" in name:
            self.put(name.rpartition("/")[0], stat.S_IFDIR | 0o755)
        self.names.add(name)
        fields = (len(self.names), mode, 0, 0, 1, mtime, len(data), 0, 0, *device, len(name.encode()) + 1, 0)
        self._write(b"070701" + b"".join(b"%08X" % field for field in fields) + name.encode() + b"\0")
        self._write(data)

    def _write(self, data):
        self.file.write(data + bytes(-len(data) % 4))

    def copy(self, path, name=None):
        """At the same place, but for links on the way."""
        path = pathlib.Path(path)
        name = name or str(path.parent.resolve() / path.name)
        self.put(name, stat.S_IFREG | path.stat().st_mode & 0o777, path.read_bytes(), int(path.stat().st_mtime))

    def copy_libraries(self, programs):
        """Those that they are linked with; a static one has none, which ldd calls an error."""
        # This host's ld.so.cache may prefer directories in which the machine's loader does not search.
        linked = subprocess.run(["ldd", *programs], env={**os.environ, "LD_LIBRARY_PATH": "/lib/x86_64-linux-gnu"},
                                capture_output=True, text=True, check=False).stdout
        for library in sorted(set(re.findall(r"(/\S+) \(0x", linked))):
            self.copy(library)

    def copy_tree(self, folder, name=None, but=()):
        for path in sorted(pathlib.Path(folder).rglob("*")):
            inside = path.relative_to(folder)
            if path.is_file() and not str(inside).startswith(but):
                self.copy(path, f"{name}/{inside}" if name else None)

    def close(self):
        self.put("TRAILER!!!", 0)
        self.file.close()


def copy_python(files):
    """This interpreter stays in its directory, where it finds its library. It is also /usr/bin/python3."""
    interpreter, library = os.path.realpath(sys.executable), pathlib.Path(sysconfig.get_path("stdlib")).resolve()
    files.copy(interpreter)
    files.put("usr/bin/python3", stat.S_IFLNK | 0o777, interpreter.encode())
    files.copy_tree(library, but=NOT_NEEDED)
    files.copy_libraries([interpreter, *library.glob("lib-dynload/*.so")])


def copy_pytest(files):
    packages = sysconfig.get_path("purelib", vars={"base": os.path.realpath(sys.base_prefix)})
    for spec in map(importlib.util.find_spec, PYTEST_MODULES):
        if spec.submodule_search_locations:
            files.copy_tree(pathlib.Path(spec.origin).parent, f"{packages}/{spec.name}")
        else:
            files.copy(spec.origin, f"{packages}/{spec.name}.py")
    for path in importlib.metadata.files("pluggy"):  # pluggy reads its version from the metadata.
        files.copy(path.locate(), f"{packages}/{path}")


def copy_tests(files):
    """With bytecode, because compiling would take seconds there."""
    files.copy(ROOT / "pytest.ini", "regha/pytest.ini")
    files.copy(BUILD / "CTestTestfile.cmake", "regha/build/CTestTestfile.cmake")  # The fixture `build` looks for it.
    kit = [ROOT / f"tests/kit/{name}.py" for name in KIT_MODULES]
    for path in (ROOT / "tests/conftest.py", *kit, *(ROOT / "tests/vrrp").rglob("*.py")):
        name = f"regha/{path.relative_to(ROOT)}"
        files.copy(path, name)
        with tempfile.NamedTemporaryFile() as compiled:
            py_compile.compile(path, compiled.name, f"/{name}", doraise=True)
            files.copy(compiled.name, importlib.util.cache_from_source(name))


def file_of(part):
    return f"tests/vrrp/{PARTS[part].split()[0]}"


def node_ids(part):
    return [f"{file_of(part)}::test_{name}" for name in PARTS[part].split()[1:]] or [file_of(part)]


def find_tool(name):
    path = shutil.which(name, path="/usr/sbin:/usr/bin:/sbin:/bin")
    if path is None:
        raise LabError(f"there is no {name} here: tests/bootstrap installs it")
    return path


def write_files(path, kernel, parts):
    files = Files(path)
    for name in ("bin", "sbin", "lib", "lib64"):  # links to usr/
        if pathlib.Path("/", name).is_symlink():
            files.put(name, stat.S_IFLNK | 0o777, os.readlink(f"/{name}").encode())
    for name in ("proc", "sys", "dev", "run", "tmp"):
        files.put(name, stat.S_IFDIR | 0o755)
    files.put("dev/console", stat.S_IFCHR | 0o600, device=(5, 1))
    tests = " ".join(node_id for part in parts for node_id in node_ids(part))
    files.put("init", stat.S_IFREG | 0o755, INIT.format(tests=tests).encode())
    tools = [find_tool(name) for name in TOOLS]
    for tool in tools:
        files.copy(tool)
    files.put("usr/sbin/modprobe", stat.S_IFLNK | 0o777, b"/bin/busybox")
    files.copy_tree(kernel / "lib", "usr/lib")
    for name in ("passwd", "group", "protocols"):
        files.copy(f"/etc/{name}")
    programs = [BUILD / "bin" / name for name in PROGRAMS]
    for program in programs:
        files.copy(program, f"regha/build/bin/{program.name}")
    files.copy_libraries([*tools, *programs])
    copy_python(files)
    copy_pytest(files)
    copy_tests(files)
    files.close()


# -- running them --------------------------------------------------------------------------------

def say(text):
    print(text, flush=True)


def begin_machine():
    """It ends with this program. Its limit is one of computing: how long that takes says only how busy this host is."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)
    resource.setrlimit(resource.RLIMIT_CPU, (COMPUTING_S, COMPUTING_S))


def computed_s(process):
    """The time that a processor of this host has worked for it."""
    words = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(words[11]) + int(words[12])) / os.sysconf("SC_CLK_TCK")


class Results:
    """What the machine says on its console."""

    def __init__(self):
        self.kernel, self.status, self.said, self.counted_s = "?", None, [], 0
        self.outcomes, self.computed_s = collections.defaultdict(list), collections.Counter()  # by file

    def line(self, line, here_s):
        self.said.append(line)
        if line.startswith("KERNEL "):
            self.kernel = line.split()[1]
        elif line.startswith("END "):
            self.status = int(line.split()[1])
        elif "collected " in line:
            self.counted_s = here_s
        elif found := re.match(r"(tests/\S+\.py)::\S+ (\w*)", line):
            self.outcomes[found[1]].append(found[2])
            self.computed_s[found[1]] += here_s - self.counted_s
            self.counted_s = here_s


def boot(kernel, files, results):
    machine = subprocess.Popen(["qemu-system-x86_64", *MACHINE, "-kernel", kernel / "vmlinuz", "-initrd", files,
                                "-append", KERNEL_OPTIONS], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True, errors="replace", preexec_fn=begin_machine)
    for line in machine.stdout:
        print(f"    | {line}", end="", flush=True)
        results.line(line.rstrip(), computed_s(machine))
    return machine.wait()
