# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that pytest is the only runner of the Python tests, and that they share code only through modules.

Usage: python_tests.py ROOT
"""

import ast
import pathlib
import sys
from collections.abc import Iterator

PATH_METHODS = {"append", "extend", "insert"}


def edits_import_path(node: ast.AST) -> bool:
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        is_edit = node.func.attr in PATH_METHODS and ast.unparse(node.func.value) == "sys.path"
        return is_edit or node.func.attr in ("addsitedir", "syspath_prepend")
    if isinstance(node, ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Store):
        return ast.unparse(node).partition("[")[0] == "sys.path"
    return False


def imports_test(node: ast.AST) -> bool:
    if not isinstance(node, ast.Import | ast.ImportFrom):
        return False
    modules = [getattr(node, "module", None) or "", *(alias.name for alias in node.names)]
    return any(module.endswith("_test") for module in modules)


def is_main_guard(node: ast.AST) -> bool:
    return isinstance(node, ast.If) and ast.unparse(node.test) == "__name__ == '__main__'"


def check_file(path: pathlib.Path, source: str) -> Iterator[str]:
    """`path` is relative to tests/."""
    is_test = path.name.endswith("_test.py")
    if is_test and str(path.parent) in (".", "kit", "lab"):
        yield f"tests/{path}: move it to the directory of a feature"
    for node in ast.walk(ast.parse(source, path)):
        if edits_import_path(node):
            yield f"tests/{path}:{node.lineno}: edits sys.path; import the module by its path below tests/"
        elif imports_test(node):
            yield f"tests/{path}:{node.lineno}: imports a test file; move the shared code to a module"
        elif is_test and is_main_guard(node):
            yield f"tests/{path}:{node.lineno}: has its own runner; let pytest run it"


def check(root: pathlib.Path) -> Iterator[str]:
    tests = root / "tests"
    for path in sorted(tests.rglob("*.py")):
        yield from check_file(path.relative_to(tests), path.read_text())


if __name__ == "__main__":
    sys.exit("\n".join(check(pathlib.Path(sys.argv[1]))) or None)
