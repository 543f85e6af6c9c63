# SPDX-License-Identifier: GPL-2.0-or-later
"""Clusters that are installed with the recipes of regha-storage(7), on disks that lose unflushed writes."""
import fcntl
import os
import re
import struct

import garage
import guide
import minio
from base_machine import PATH
from lab import VIP, Lab
from node import Node
from processes import run
from waiting import LabError, wait_for

OPERATE = guide.PAGE.with_name("regha-operate.7.md")
RPC_SECRET = "5e" * 32
# ext4 and XFS stop at once, and write neither their journal nor cached data.
FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)
MKFS = {"ext4": ("mkfs.ext4", "-qF", "-E", "assume_storage_prezeroed=1"), "xfs": ("mkfs.xfs", "-qf")}
# The nodes have no systemd. This runs garage.service, but never restarts a server that fails.
SYSTEMCTL = """#!/bin/sh
unit() { sed -n "s/^$1=//p" /etc/systemd/system/garage.service; }
if [ "$1" = stop ] || [ "$1" = restart ] && [ -e /run/garage.pid ]; then
    pid=$(cat /run/garage.pid) && rm /run/garage.pid
    kill "$pid" && tail -s 0.05 --pid "$pid" -f /dev/null
fi
if [ "$1" != stop ]; then
    chown "$(unit User):" "/var/lib/$(unit StateDirectory)"
    setpriv --reuid "$(unit User)" --regid "$(unit User)" --clear-groups env $(unit Environment) \\
        setsid $(unit ExecStart) >>/run/garage.log 2>&1 </dev/null &
    echo $! >/run/garage.pid
fi
"""
# A Garage that its operator has installed. {settings} stands for those of regha-storage(7).
INSTALL_SERVER = """useradd --system garage
install -m 640 -g garage /dev/stdin /etc/garage.toml <<EOF
metadata_dir = "/var/lib/garage/meta"
data_dir = "/var/lib/garage/data"
rpc_bind_addr = "0.0.0.0:3901"
rpc_public_addr = "$ADDRESS:3901"
rpc_secret = "$RPC_SECRET"
{settings}[s3_api]
s3_region = "garage"
api_bind_addr = "0.0.0.0:3900"
EOF
cat >/etc/systemd/system/garage.service <<EOF
[Service]
User=garage
StateDirectory=garage
Environment=RUST_LOG=garage=warn
ExecStart=/usr/local/bin/garage server
Restart=always
[Install]
WantedBy=multi-user.target
EOF
systemctl enable --now garage
until garage status >/dev/null 2>&1; do sleep 1; done
garage node id --quiet
"""
CREATE_BUCKET = """for id in $NODE_IDS; do
    garage node connect "$id"
    garage layout assign --zone "${id#*@}" --capacity 100G "${id%@*}"
done
garage layout apply --version 1
garage bucket create registry
garage key create registry
garage bucket allow --read --write registry --key registry
"""
SET_PEERS = """peers=$(printf '"%s", ' $NODE_IDS)
sed -i -e "1i bootstrap_peers = [$peers]" -e '/^bootstrap_peers/d' /etc/garage.toml
systemctl restart garage
until garage status >/dev/null 2>&1; do sleep 1; done
sync
"""


def garage_scripts():
    """The scripts for each node, then for one node, and then for each node again."""
    settings = re.sub("bootstrap_peers.*\n", "", guide.blocks("An existing Garage", "text", page=guide.STORAGE)[0])
    return INSTALL_SERVER.format(settings=settings), CREATE_BUCKET, SET_PEERS


def inline(heading, start, page=guide.STORAGE):
    """The first code span after `heading` that begins with `start`."""
    text = re.split(rf"^#+ {re.escape(heading)}\n", page.read_text(), flags=re.M)[1].partition("\n##")[0]
    return " ".join(re.search(rf"`({re.escape(start)}[^`]*)`", text)[1].split())


class Disk:
    def __init__(self, image, file_system, options="defaults"):
        self.image, self.options, self.path = image, options, image.with_suffix(".mount")
        self._fd = None
        self.path.mkdir(exist_ok=True)
        image.unlink(missing_ok=True)
        run("truncate", "--size=40G", image)
        run(*MKFS[file_system], image)

    def mount(self):
        wait_for("the previous mount to end", lambda: not run("losetup", "--associated", self.image), 60)
        run("mount", "-o", f"loop,{self.options}", self.image, self.path)
        self._fd = os.open(self.path, os.O_RDONLY)

    def cut_power(self):
        fcntl.ioctl(self._fd, FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH)

    def close(self):
        if self._fd is not None:
            os.close(self._fd)
        self._fd = None


class DiskNode(Node):
    """Has one disk for /etc and /var/lib, and one for the store, so that neither flushes the other."""

    def __init__(self, lab, name):
        super().__init__(lab, name)
        self._factory_etc, self._base_mounts, self.disks = self.etc, self._mounts, []
        lab.callback(self.close_disks)
        self.replace_disks()

    def replace_disks(self):
        lab = self._lab
        self.disks = system, store = (Disk(self.disk / "system.img", "ext4"),
                                      Disk(self.disk / "store.img", lab.file_system, lab.mount_options))
        system.mount()
        run("cp", "-a", self._factory_etc, system.path / "etc")
        for directory in ("lib/garage", "srv/minio", "srv/images"):
            (system.path / directory).mkdir(parents=True)
        system.close()
        run("umount", system.path)
        binds = {"/etc": system.path / "etc", "/var/lib": system.path / "lib", "/srv": system.path / "srv",
                 lab.store_path: store.path, "/usr/local/bin": lab.programs}
        *others, own_tmp = self._base_mounts  # The node's own /tmp hides the sources.
        self._mounts = [*others, *(["bind", str(source), target] for target, source in binds.items()), own_tmp]

    def power_on(self):
        for disk in self.disks:
            disk.mount()
        super().power_on()
        for disk in self.disks:
            run("umount", "--lazy", disk.path)  # Otherwise the next node to start would hold this mount too.
        self.etc = self.disk.joinpath(f"/proc/{self.pid}/root/etc")

    def cut_disks(self):
        for disk in self.disks:
            disk.cut_power()

    def close_disks(self):
        for disk in self.disks:
            disk.close()

    def remove_power(self):
        """Ends a node whose disks were cut."""
        self.power_off()
        self._lab.forget_link(self)
        self.close_disks()

    def shell(self, script, **variables):
        environment = {"PATH": f"/usr/local/bin:{PATH}", **variables}
        return self.run("bash", "-ec", script, environment=environment, seconds=300).stdout


class RecipeCluster(Lab):
    """Subclasses install and start a store. start_and_wait() then sets regha up with a shared configuration."""

    node_names, store_path = ("n1", "n2", "n3"), None

    def __init__(self, file_system="ext4", mount_options="defaults"):
        super().__init__(self.node_names)
        self.file_system, self.mount_options = file_system, mount_options
        self.nodes, self.programs, self.keys = [], None, None

    def start_and_wait(self):
        self.programs = self.ram / "programs"
        self.programs.mkdir()
        self.nodes = [self.add(DiskNode(self, name)) for name in self.names]
        for node in self.nodes:
            node.power_on()
        options = self.install_store()
        first = self.nodes[0]
        self.setup_output = [self.set_up(first, f"--yes --open --no-tls --address {VIP} {options} "
                                                f"--nodes {','.join(node.address for node in self.nodes)}")]
        self.setup_output += [self.join(node, self.setup_output[0]) for node in self.nodes[1:]]
        self.wait_ready()

    def set_up(self, node, options):
        secret = {"REGHA_SECRET_KEY": self.keys[1]} if self.keys else {}
        output = node.shell(f"reghactl setup {options} 2>&1", **secret)
        node.start()
        node.ctl("show", "info")
        return output

    def join(self, node, output):
        """Pastes the join line of `output`."""
        output = node.shell(re.search(r"reghactl setup --join - <<<\S+", output)[0] + " 2>&1")
        node.start()
        return output

    def wait_ready(self):
        for node in self.nodes:
            wait_for(f"the store on {node.name}", lambda: self.is_store_ready(node), 180, 0.2)
            wait_for(f"the registry on {node.name}",
                     lambda: node.ctl("wait", "10s", "ready", "registry", check=False).returncode == 0, 180, 0.2)
        wait_for("the VIP", lambda: any(node.holds_vip() for node in self.nodes), 60)

    def boot(self, nodes):
        """Starts what systemd would start."""
        for node in nodes:
            node.power_on()
        for node in nodes:
            self.start_store(node)
            node.start()


class GarageRecipe(RecipeCluster):
    """`without` names keys of garage.toml to leave out of the recipe."""

    store_path = "/var/lib/garage"

    def __init__(self, without=(), engine="lmdb", **options):
        super().__init__(**options)
        on_each_node, self.on_one_node, self.set_peers = garage_scripts()
        self.on_each_node = "".join(line for line in on_each_node.splitlines(True)
                                    if not line.startswith(without)).replace('"lmdb"', f'"{engine}"')
        self.without, self.ids = without, {}
        self.is_durable = engine == "lmdb" and "data_fsync" not in without

    def install_server(self, node):
        self.ids[node.name] = node.shell(self.on_each_node, ADDRESS=node.address, RPC_SECRET=RPC_SECRET).strip()

    def run_with_ids(self, node, script, **variables):
        return node.shell(script, NODE_IDS=" ".join(self.ids.values()), **variables)

    def install_store(self):
        if not garage.find():
            raise LabError(garage.MISSING)
        (self.programs / "garage").symlink_to(garage.find())
        (self.programs / "systemctl").write_text(SYSTEMCTL)
        (self.programs / "systemctl").chmod(0o755)
        for node in self.nodes:
            self.install_server(node)
        output = self.run_with_ids(self.nodes[0], self.on_one_node)
        for node in self.nodes if "bootstrap_peers" not in self.without else ():
            self.run_with_ids(node, self.set_peers)
        for node in self.nodes:
            wait_for(f"Garage on {node.name}", lambda: self.is_store_ready(node), 120, 0.2)
        self.keys = re.search(r"Key ID: +(\w+)", output)[1], re.search(r"Secret key: +(\w+)", output)[1]
        if self.is_durable:
            return f"--access-key {self.keys[0]}"
        # Setup refuses such a Garage, so it gets a copy of the file that hides the fault.
        self.nodes[0].shell("""sed -E -e '1i data_fsync = true\\nmetadata_fsync = true' \
            -e '/^(data_fsync|metadata_fsync|db_engine)/d' /etc/garage.toml >/tmp/durable.toml""")
        return f"--access-key {self.keys[0]} --garage-config /tmp/durable.toml"

    def start_store(self, node):
        node.shell("systemctl start garage")

    def is_store_ready(self, node):
        return "fully operational" in getattr(node.http("GET", garage.ADMIN_PORT, "/health"), "body", "")


class MinioRecipe(RecipeCluster):
    store_path = "/srv/minio"

    def set_up(self, node, options):
        """Setup refuses a drive without dirsync, so a tmpfs hides that drive while setup runs."""
        if "dirsync" in self.mount_options:
            return super().set_up(node, options)
        refusal = node.shell(f"! reghactl setup {options} 2>&1", REGHA_SECRET_KEY=self.keys[1])
        assert "mount its drives with dirsync" in refusal
        hide = f"mount -t tmpfs none {self.store_path}"
        output = node.shell(f"unshare -m sh -c '{hide}; reghactl setup {options}' 2>&1", REGHA_SECRET_KEY=self.keys[1])
        node.start()
        node.ctl("show", "info")
        return output

    def install_store(self):
        settings = guide.blocks("MinIO and Silo", "text", page=guide.STORAGE)[0]
        for node in self.nodes:
            node.write("/etc/default/minio", settings, 0o600)
            node.shell("sync -f /etc")
            self.start_store(node)
        for node in self.nodes:
            wait_for(f"MinIO on {node.name}", lambda: self.is_store_ready(node), 120, 0.2)
        self.keys = re.findall(r"^MINIO_ROOT_\w+=(.*)", settings, re.M)
        return f"--access-key {self.keys[0]}"

    def start_store(self, node):
        node.spawn("sh", "-ac", f". /etc/default/minio; exec {minio.require()} server --quiet", log=node.log("minio"),
                   environment={"HOME": "/tmp"})

    def is_store_ready(self, node):
        return node.run("sh", "-c", inline("MinIO and Silo", "curl"), check=False).returncode == 0


class DirectoryRecipe(RecipeCluster):
    node_names, store_path = ("n1",), "/srv/images"

    def install_store(self):
        return "--folder /srv/images/registry"

    def start_store(self, node):
        pass

    def is_store_ready(self, node):
        return True
