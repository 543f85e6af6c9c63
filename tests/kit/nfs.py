# SPDX-License-Identifier: GPL-2.0-or-later
"""The kernel's NFS server as a machine of the lab. It needs the kernel and programs of tests/boot/nfs_machine.py."""
import fcntl
import os
import struct

from machine import Machine

ADDRESS, EXPORT = "192.0.2.50", "/srv/export"
FIFREEZE, FITHAW, EXT4_IOC_SHUTDOWN, DISCARD_JOURNAL = 0xC0045877, 0xC0045878, 0x8004587D, 2


class Server(Machine):
    """Exports an ext4 file system on a RAM disk."""

    def __init__(self, lab, export_line):
        super().__init__("nfs", [["tmpfs", directory, "mode=755"] for directory in ("/run", "/srv", "/var/lib")])
        self._lab = lab
        lab.switch_on(lab.add(self), ADDRESS)
        self.run("sh", "-ec", f"""
            mkfs.ext4 -qF -b 4096 -N 8000 /dev/ram0
            mkdir -p {EXPORT} /var/lib/nfs/v4recovery
            mount /dev/ram0 {EXPORT}
            chmod 777 {EXPORT}
            touch /var/lib/nfs/etab /etc/exports
            mount -t nfsd nfsd /proc/fs/nfsd
            echo 10 >/proc/sys/fs/nfs/nlm_grace_period""")
        self.export(export_line)
        start_lock_services(self)
        self.run("sh", "-ec", "exec >/dev/null 2>&1; rpc.mountd; rpc.nfsd --grace-time 10 4")

    def export(self, line):
        """`line` has the form of /etc/exports: DIRECTORY NETWORK(OPTIONS)."""
        directory, network, options = line.replace("(", " ").strip(")\n").split()
        self.run("exportfs", "-o", options, f"{network}:{directory}")

    def set_responsive(self, is_responsive):
        """Clients of a server that hangs get no reply and no reset."""
        self._lab.links.set(self.name, is_responsive)

    def _control_disk(self, request, argument=0):
        descriptor = os.open(f"/proc/{self.pid}/root{EXPORT}", os.O_RDONLY)
        fcntl.ioctl(descriptor, request, struct.pack("I", argument))
        os.close(descriptor)

    def set_frozen(self, is_frozen):
        """A frozen server answers reads, and executes changes when it is thawed."""
        self._control_disk(FIFREEZE if is_frozen else FITHAW)

    def lose_power(self):
        """Discards what ext4 has not written to the disk. Returns the directory in which the result is mounted."""
        self._control_disk(EXT4_IOC_SHUTDOWN, DISCARD_JOURNAL)
        self.run("sh", "-ec", "dd if=/dev/ram0 of=/dev/ram1 bs=1M iflag=direct; mount /dev/ram1 /mnt")
        return f"/proc/{self.pid}/root/mnt"


def mount(machine, options, mount_point):
    machine.run("sh", "-ec", f"mkdir -p {mount_point}; mount -t nfs -o {options} {ADDRESS}:{EXPORT} {mount_point}")


def start_lock_services(machine):
    """NFS 3 needs them on the server and on each client."""
    machine.run("sh", "-ec", """
        grep -q ^_rpc: /etc/passwd || echo _rpc:x:499:499::/run/rpcbind:/bin/false >>/etc/passwd
        mkdir -p /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak
        exec >/dev/null 2>&1
        rpcbind
        rpc.statd --no-notify""")
