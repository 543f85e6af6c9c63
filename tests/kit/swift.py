# SPDX-License-Identifier: GPL-2.0-or-later
"""A real OpenStack Swift with its S3 API and one replica, on a machine of the lab that has its own /etc."""

import unpacked
from waiting import wait_for

URL, ACCESS_KEY, SECRET_KEY = "http://127.0.0.1:8080", "registry:user", "swift-secret-key"
PORTS = {"object": 6200, "container": 6201, "account": 6202}
MAKE_RINGS = f"""
from swift.common.ring import RingBuilder
for name, port in {PORTS}.items():
    builder = RingBuilder(4, 1, 0)
    builder.add_dev(dict(id=0, region=1, zone=1, ip="127.0.0.1", port=port, device="disk", weight=1))
    builder.rebalance()
    builder.get_ring().save(f"/etc/swift/{{name}}.ring.gz")
"""
SERVE = "import sys; from swift.common.wsgi import run_wsgi; run_wsgi(*sys.argv[1:], verbose=True)"
# The S3 API needs slo for multipart uploads.
FILTERS = {
    "healthcheck": "use = egg:swift#healthcheck",
    "cache": "use = egg:swift#memcache",
    "s3api": "use = egg:swift#s3api",
    "tempauth": f"use = egg:swift#tempauth\nuser_{ACCESS_KEY.replace(':', '_')} = {SECRET_KEY} .admin",
    "slo": "use = egg:swift#slo",
}


def find():
    """The directory with Swift's files, or None if it is not available."""
    return unpacked.find("swift", "bookworm", ("python3-swift", "memcached"))


def _configuration(name, port, devices, filters):
    return f"""\
[DEFAULT]
bind_ip = 127.0.0.1
bind_port = {port}
user = root
workers = 0
devices = {devices}
mount_check = false
log_level = WARNING
[pipeline:main]
pipeline = {" ".join(filters)} {name}-server
[app:{name}-server]
use = egg:swift#{name}
account_autocreate = true
node_timeout = 60
conn_timeout = 10
""" + "".join(f"[filter:{each}]\n{FILTERS[each]}\n" for each in filters)


def start(root, machine, directory):
    """`directory`/etc is the machine's /etc. The file system of `directory` needs extended attributes."""

    def answers(port):
        return machine.run("curl", "-sf", f"http://127.0.0.1:{port}/healthcheck", check=False).returncode == 0

    python, environment = unpacked.command(root, "python3"), {"PYTHONHOME": str(root / "usr")}
    etc, devices, log = directory / "etc/swift", directory / "swift", directory / "swift.log"
    (devices / "disk").mkdir(parents=True)
    etc.mkdir(exist_ok=True)
    (etc / "swift.conf").write_text("[swift-hash]\nswift_hash_path_suffix = lab\n")
    machine.run(*python, "-c", MAKE_RINGS, environment=environment, seconds=300)
    machine.spawn(*unpacked.command(root, "memcached"), "-u", "root", "-l", "127.0.0.1", log=log)
    ports = PORTS | {"proxy": 8080}
    for name, port in ports.items():
        path = etc / f"{name}-server.conf"
        path.write_text(_configuration(name, port, devices, FILTERS if name == "proxy" else ["healthcheck"]))
        machine.spawn(*python, "-c", SERVE, path, f"{name}-server", log=log, environment=environment)
    wait_for("Swift", lambda: all(map(answers, ports.values())), 300, every=0.5)
