# SPDX-License-Identifier: GPL-2.0-or-later
"""Show that style_lint.py can fail: it must refuse each file for its own reason alone."""
import pathlib, subprocess, sys, tempfile

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.needs("ctags")]
STYLE_LINT = pathlib.Path(__file__).with_name("style_lint.py")
PURE = "is Pure by its head or by regha_pure() in CMakeLists.txt, must be by both"
CALLBACK = "int vrrp_socket_f(struct MHD_Connection *a, int b, int c, int d, int e, int f) { }\n"
PASSED = "static void start(void) { library(vrrp_socket_f); }\n"
TOO_MANY = "vrrp_socket_f() has more than 5 parameters"
RETIRED = '"{}" is a retired word; see the glossary in CONTRIBUTING.md'
ROWS = [  # file, its text, the only finding (None: it is fine)
    ("vrrp/protocol/fsm.c", '#include "vrrp/protocol/packet.h"\n#include "base/err.h"', None),
    ("vrrp/protocol/fsm.c", '#include "probes/message.h"', "vrrp may not include probes/message.h"),
    ("vrrp/net/address/announce_rate.c", '#include "vrrp/protocol/fsm.h"', "vrrp/net may not include vrrp/protocol/fsm.h"),
    ("probes/http/http.c", '#include "vrrp/params.h"', "probes may not include vrrp/params.h"),
    ("supervisord/policy/failover.c", '#include "vrrp/message.h"\n#include "probes/params.h"', None),
    ("supervisord/policy/failover.c", '#include "vrrp/protocol/fsm.h"', "supervisord may not include vrrp/protocol/fsm.h"),
    ("supervisord/policy/failover.c", '#include "supervisord/base/err.h"', "supervisord may not include supervisord/base/err.h"),
    ("supervisord/policy/failover.c", '#include "role.h"', "supervisord may not include role.h"),
    ("supervisord/policy/failover.c", '#include "base/../../vrrp/protocol/fsm.h"', "supervisord may not include base/../../vrrp/protocol/fsm.h"),
    ("supervisord/tools/ctl/main.c", '#include "supervisord/tools/ctl/table.h"\n#include "base/err.h"', None),
    ("supervisord/tools/ctl/main.c", '#include "vrrp/message.h"', "supervisord/tools/ctl may not include vrrp/message.h"),
    ("supervisord/tools/ctl/main.c", '#include "supervisord/params.h"', "supervisord/tools/ctl may not include supervisord/params.h"),
    ("supervisord/base/err.c", '#include "vrrp/params.h"', "supervisord/base may not include vrrp/params.h"),
    ("supervisord/world/world.c", '#include "supervisord/settings/settings.h"', None),
    ("vrrp/protocol/packet.h", "/* packet - bytes. Pure. */", None),
    ("vrrp/protocol/packet.h", "/* packet - bytes. */", PURE),
    ("vrrp/socket.h", "/* socket - kernel. Pure. */", PURE),
    ("vrrp/socket.c", "static void copy(char *to, char *from) { strncpy(to, from, 9); }", "strncpy() is banned"),
    ("vrrp/socket.c", "static int start(void) { return fork(); }",
     "only process_fork() starts a process, because it closes the descriptors"),
    ("vrrp/socket.c", "void send(void) { }", "exported send() must start with vrrp_socket_"),
    ("vrrp/share/ring.c", "void vrrp_ring_open(void) { }\nvoid vrrp_share_ring_close(void) { }", None),
    ("vrrp/share/ring.c", "void ring_open(void) { }", "exported ring_open() must start with vrrp_ring_ or vrrp_share_ring_"),
    ("vrrp/net/lb/rules.c", '#include "vrrp/protocol/fsm.h"', "vrrp/net may not include vrrp/protocol/fsm.h"),
    ("supervisord/settings/check/a.c", '#include "supervisord/core/gc/b.h"',
     "supervisord/settings/check may not include supervisord/core/gc/b.h, which is not below it"),
    ("supervisord/extra/a.c", "", "supervisord/extra is in no layer; add it to FOLDERS or FLOORS"),
    ("vrrp/socket.c", "int last_heard;", RETIRED.format("heard")),
    ("vrrp/socket.c", "#define PATIENCE_NS 1", RETIRED.format("PATIENCE")),
    ("vrrp/socket.c", "/* The peer's folder isn't read. */", RETIRED.format("folder")),
    ("tests/vrrp/a_test.c", "static void test_mistakes(void) { }", RETIRED.format("mistakes")),
    ("vrrp/socket.c", 'const char *heartbeat = "it says: /* a mistake */"; /* The probe "folder". */', None),
    ("supervisord/tools/setup/extra/a.c", "", "supervisord/tools/setup/extra is in no stage; add it to STAGES"),
    ("extra/a.c", "", "extra is in no layer; add it to FOLDERS or FLOORS"),
    ("vrrp/socket.c", "\n" * 1000, None),
    ("vrrp/socket.c", "\n" * 1001, "1001 lines, at most 1000"),
    ("vrrp/socket.h", "\n" * 400, None),
    ("vrrp/socket.h", "\n" * 401, "401 lines, at most 400"),
    ("vrrp/socket.c", "static " + CALLBACK + PASSED, None),
    ("vrrp/socket.c", CALLBACK + PASSED, TOO_MANY),
    ("vrrp/socket.c", "static " + CALLBACK, TOO_MANY),
    ("vrrp/socket.c", "static " + CALLBACK.replace("MHD_Connection", "ours") + PASSED, TOO_MANY),
    ("vrrp/socket.c", "static " + CALLBACK + PASSED + "static void call(void) { vrrp_socket_f(); }", TOO_MANY),
]

# An include that runs upwards is refused in every folder of reghad: (folder, one above it).
UPWARDS = [("policy", "settings"), ("distribution", "settings"), ("configtest", "core"), ("settings", "cluster"), ("cluster", "keepalived"), ("keepalived", "cluster"),
           ("tools/import", "world"), ("tools/admin", "tools/setup"), ("core", "tools/gc"),
           ("world", "bundle"), ("bundle", "console"), ("console", "core"), ("core", "commands"),
           ("tools/setup/plan", "tools/setup/actions"), ("tools/setup/adopt/source", "tools/setup/adopt/job"),
           ("tools/setup/jobs", "tools/setup")]
ROWS += [(f"supervisord/{low}/a.c", f'#include "supervisord/{high}/b.h"',
          f"supervisord/{low} may not include supervisord/{high}/b.h, which is not below it") for low, high in UPWARDS]

def findings(root, name, text):
    (root / "vrrp").mkdir(exist_ok=True)
    (root / "vrrp/CMakeLists.txt").write_text("regha_pure(vrrp protocol/fsm protocol/packet)\n")
    file = root / name
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    run = subprocess.run([sys.executable, STYLE_LINT, root], capture_output=True, text=True)
    return run.returncode, run.stdout.splitlines()

@pytest.mark.parametrize(("name", "text", "finding"), ROWS, ids=[row[0] for row in ROWS])
def test_finding(name, text, finding):
    with tempfile.TemporaryDirectory() as folder:
        assert findings(pathlib.Path(folder), name, text) == ((1, [f"{name}:1: {finding}"]) if finding else (0, []))

def test_circle_is_refused():
    """Three files, each of which needs the next one."""
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for one, other in (("a", "b"), ("b", "c")):
            findings(root, f"vrrp/{one}.c", f'#include "vrrp/{other}.h"')
        got = findings(root, "vrrp/c.h", '#include "vrrp/a.h"')[1]
        assert len(got) == 3 and all("include each other" in finding for finding in got)
