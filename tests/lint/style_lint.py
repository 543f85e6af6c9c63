#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fail on what clang-format and the compiler cannot see: size, nesting, names and include arrows.

Needs universal-ctags. Prints path:line: message, one per finding; exit status 1 if any.
What a pure file may do is judged on its object: purity.py.
"""
import json, pathlib, re, subprocess, sys

MAX_FUNCTION_LINES, MAX_NESTING, MAX_PARAMETERS = 60, 3, 5
MAX_FILE_LINES = {".c": 1000, ".h": 400}
BASE = "supervisord/base"  # open to all, by the name of base/
PUBLIC = {"message.h", "params.h"}  # all that one folder may see of another
# folder: (prefix of its exported names, folders of which it may include what is PUBLIC)
FOLDERS = {
    BASE: ("", ()),
    "supervisord/tools/ctl": ("ctl_", ()),
    "supervisord/tools/init": ("init_", ()),
    "supervisord/tools/nodelay": ("", ()),
    "supervisord": ("", ("vrrp", "vrrp/net", "probes", "registry-launcher")),
    "vrrp": ("vrrp_", ("vrrp/net",)),
    "vrrp/net": ("net_", ()),
    "probes": ("probe_", ()),
    "registry-launcher": ("registry_", ()),
    "etc/self-contained": ("", ()),
}
# The folders of supervisord from the ground up. Each includes only itself and what is in a row before it.
# A subdirectory belongs to the layer that contains it. reghad includes nothing of tools/.
FLOORS = (("base",), ("policy", "distribution", "issuer"), ("settings",), ("cluster", "keepalived", "tools/store"),
          ("world", "tools/gc", "tools/import"), ("bundle", "tools/backup"), ("console", "tools/admin"), ("configtest", "tools/setup"),
          ("core",), ("commands",), ("",))
# The stages of setup, in the same way. "" has the files of SETUP itself.
SETUP = "supervisord/tools/setup"
STAGES = ("model", "system", "facts", "choices", "adopt", "plan", "actions", "report", "jobs", "adopt/job", "")
BANNED = re.compile(r"\b(sprintf|strcpy|strncpy|strcat|strtok|gets|atoi|localtime|system|popen|sleep|usleep|signal|alloca)\s*\(")
FIXED_NAMES = ("main", "socket", "accept4")  # functions whose names the C library fixes
LIBRARY_TYPE = r"\bMHD_\w+"  # types of the libraries whose callbacks exceed MAX_PARAMETERS
# Words that have a standard replacement; CONTRIBUTING.md lists those.
RETIRED = re.compile(r"""(?<![a-z])(
    (mistake|trouble|obstacle|misfit|errand|taker|asker|rival|stranger|outsider|consent|standstill|(sub)?folder)s?
    |patience|homeless|deaf|news|mended|anew|whoever|overslept|hurr(y|ies|ied|ying)|depos(e|es|ed|ing)
    |judg(e|es|ed|ing|e?ments?)|hear(s|ing|say)?|(un)?heard|tell(s|ing)?|(un)?told|say(s|ing)?|(un)?said
    )(?![a-z])""", re.I | re.X)
COMMENT_OR_LITERAL = re.compile(r'''/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*\'''', re.S)
findings = []

def say(path, line, message):
    findings.append(f"{path}:{line}: {message}")

def folder_of(path):
    return next((folder for folder in map(str, path.parents) if folder in FOLDERS), None)

def source_files(root: pathlib.Path, pattern: str) -> list[pathlib.Path]:
    """Enters no build directory, because another build may be changing it."""
    return [file for top in {folder.partition("/")[0] for folder in FOLDERS} for file in (root / top).rglob(pattern)]

def pure_files(root):
    listed = "\n".join(file.read_text() for file in source_files(root, "CMakeLists.txt"))
    calls = re.findall(r"^regha_pure\((\S+)\s([^)]+)\)", listed, re.M)
    return {f"{folder}/{name}" for folder, names in calls for name in names.split()}

def code_only(text):
    blank = lambda m: re.sub(r"[^\n]", " ", m.group(0))
    return COMMENT_OR_LITERAL.sub(blank, text)

def depth(lines):
    deepest = level = 0
    for char in re.findall("[{}]", "\n".join(lines)):
        level += 1 if char == "{" else -1
        deepest = max(deepest, level)
    return deepest - 1

def functions_of(files):
    """{file: tags of its functions}"""
    found = {}
    out = subprocess.run(["ctags", "-f", "-", "--output-format=json", "--languages=C", "--kinds-C=f", "--fields=+neSf",
                          "-L", "-"], input="\n".join(map(str, files)), capture_output=True, text=True, check=True)
    for tag in map(json.loads, out.stdout.splitlines()):
        found.setdefault(tag["path"], []).append(tag)
    return found

def is_library_callback(lines, tag):
    """A library fixes the signature: the function is static, and its file passes it on but never calls it."""
    others = "\n".join(lines[:tag["line"] - 1] + lines[tag["end"]:])
    uses = re.findall(rf"\b{tag['name']}\b\s*(\(?)", others)
    takes_library_type = re.search(LIBRARY_TYPE, tag["signature"])
    return tag.get("file") and takes_library_type and uses and not any(uses)

def export_prefixes(path: pathlib.PurePath) -> list[str]:
    """The component's prefix, then any of the enclosing directories (singular or plural), then the file's name."""
    component = folder_of(path)
    prefixes = [FOLDERS[component][0]]
    for directory in path.relative_to(component).parts[:-1]:
        prefixes += [f"{prefix}{name}_" for prefix in prefixes for name in sorted({directory, directory.removesuffix("s")})]
    return [prefix + path.stem.replace("-", "_") + "_" for prefix in prefixes]

def check_functions(path, lines, tags):
    wanted = export_prefixes(path)
    for tag in tags:
        name, start, end = tag["name"], tag["line"], tag["end"]
        if end - start + 1 > MAX_FUNCTION_LINES:
            say(path, start, f"{name}() has {end - start + 1} lines, at most {MAX_FUNCTION_LINES}")
        if depth(lines[start - 1:end]) > MAX_NESTING:
            say(path, start, f"{name}() nests deeper than {MAX_NESTING}")
        if tag.get("signature", "").count(",") >= MAX_PARAMETERS and not is_library_callback(lines, tag):
            say(path, start, f"{name}() has more than {MAX_PARAMETERS} parameters")
        if path.suffix == ".c" and not tag.get("file") and name not in FIXED_NAMES and not name.startswith(tuple(wanted)):
            say(path, start, f"exported {name}() must start with {' or '.join(wanted)}")

def floor_of(path):
    """(number, folder) of a file of reghad; None of others."""
    parts = pathlib.PurePath(path).parts
    folder = "/".join(parts[1:-1][:2 if parts[1] == "tools" else 1])
    return next(((number, folder) for number, floor in enumerate(FLOORS) if folder in floor), None)

def stage_of(path: pathlib.PurePath | str) -> int | None:
    """The index in STAGES of a file of setup; None if it has no stage."""
    if not pathlib.PurePath(path).is_relative_to(SETUP):
        return None
    parts = pathlib.PurePath(path).relative_to(SETUP).parts[:-1]
    return next((STAGES.index(name) for name in ("/".join(parts[:2]), "/".join(parts[:1])) if name in STAGES), None)

def runs_upwards(path, name):
    if None not in (stage_of(path), stage_of(name)):
        return stage_of(name) > stage_of(path)
    if folder_of(path) != "supervisord" or not name.startswith("supervisord/"):
        return False
    mine, theirs = floor_of(path), floor_of(name)
    if mine is None or theirs is None:
        return True
    return theirs[1].startswith("tools/") and not mine[1].startswith("tools/") or theirs[0] >= mine[0] and theirs != mine

def may_include(path, name):
    if name.startswith("base/") or ".." in name:
        return ".." not in name
    mine, theirs = folder_of(path), folder_of(pathlib.PurePath(name))
    _, others = FOLDERS[mine]
    return theirs == mine != BASE or theirs in others and pathlib.PurePath(name).name in PUBLIC

def check_includes(path, text, includes):
    for number, line in enumerate(text.splitlines(), 1):
        local = re.match(r'\s*#\s*include\s*"(.*)"', line)
        if local and module(local[1]) != module(path):
            includes.setdefault(module(path), {})[module(local[1])] = path, number
        if local and not may_include(path, local[1]):
            say(path, number, f"{folder_of(path)} may not include {local[1]}")
        elif local and runs_upwards(path, local[1]):
            say(path, number, f"{path.parent} may not include {local[1]}, which is not below it")

def module(path):
    """A source with its header, by the name that includes bear."""
    name = str(pathlib.PurePath(path).with_suffix(""))
    return name.removeprefix("supervisord/") if name.startswith(BASE) else name

def reaches(includes, start, goal):
    seen, todo = set(), [start]
    while todo:
        if (at := todo.pop()) == goal:
            return True
        todo += [name for name in includes.get(at, ()) if name not in seen]
        seen.update(includes.get(at, ()))
    return False

def check_circles(includes):
    """Two modules that need each other, perhaps through others, are one, or lack a third below them."""
    for one, others in includes.items():
        for other, (path, number) in others.items():
            if reaches(includes, other, one):
                say(path, number, f"{one} and {other} include each other, perhaps through others")

def check_pure(path, text, pure):
    head = re.sub(r"\A/\* SPDX.*\*/\n", "", text).partition("*/")[0]
    claimed = path.suffix == ".h" and re.search(r"\bPure\b", head)
    if path.suffix == ".h" and bool(claimed) != (str(path.with_suffix("")) in pure):
        say(path, 1, "is Pure by its head or by regha_pure() in CMakeLists.txt, must be by both")

def check_layers(root: pathlib.Path) -> None:
    """A directory that is in no layer would escape the include rules."""
    for top in root.iterdir():
        if top.name == "tests" or top.name.startswith((".", "build", "obj-", "debian")):
            continue
        for path in sorted(file.relative_to(root) for file in top.rglob("*.[ch]")):
            if not folder_of(path) or folder_of(path) == "supervisord" and not floor_of(path):
                say(path, 1, f"{path.parent} is in no layer; add it to FOLDERS or FLOORS")
            elif path.is_relative_to(SETUP) and stage_of(path) is None:
                say(path, 1, f"{path.parent} is in no stage; add it to STAGES")

def check_words(path: pathlib.PurePath, text: str) -> None:
    """Identifiers and comments only: users depend on strings, and a comment may quote one."""
    def without_strings(match: re.Match[str]) -> str:
        return re.sub(r'"[^"\n]*"', "", match[0]) if match[0].startswith("/") else ""
    for number, line in enumerate(COMMENT_OR_LITERAL.sub(without_strings, text).split("\n"), 1):
        for word in RETIRED.finditer(line):
            say(path, number, f'"{word[0]}" is a retired word; see the glossary in CONTRIBUTING.md')

def check_calls(path, lines):
    for number, line in enumerate(lines, 1):
        if call := BANNED.search(line):
            say(path, number, f"{call[1]}() is banned")
        if re.search(r"\b_?exit\s*\(", line) and path.name not in ("main.c", "process.c"):
            say(path, number, "only main.c ends the program")
        if re.search(r"\b(v?fork|posix_spawnp?)\s*\(", line) and path.as_posix() != "supervisord/base/os/process.c":
            say(path, number, "only process_fork() starts a process, because it closes the descriptors")

def main(root):
    pure, includes = pure_files(root), {}
    files = [file for file in source_files(root, "*.[ch]") if folder_of(file.relative_to(root))]
    functions = functions_of(files)
    for file in sorted(files):
        path, text = file.relative_to(root), file.read_text()
        lines = code_only(text).splitlines()
        if len(lines) > MAX_FILE_LINES[path.suffix]:
            say(path, 1, f"{len(lines)} lines, at most {MAX_FILE_LINES[path.suffix]}")
        check_functions(path, lines, functions.get(str(file), ()))
        check_includes(path, text, includes)
        check_pure(path, text, pure)
        check_calls(path, lines)
    check_circles(includes)
    check_layers(root)
    for file in sorted([*files, *root.glob("tests/**/*.[ch]")]):
        check_words(file.relative_to(root), file.read_text())
    for finding in findings:
        print(finding)
    return 1 if findings else 0

sys.exit(main(pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".")))
