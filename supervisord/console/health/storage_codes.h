/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/storage_codes - the rows of health/code for the probes, the storage, backups and gc. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_STORAGE_CODES_H
#define SUPERVISORD_CONSOLE_HEALTH_STORAGE_CODES_H

#define HEALTH_STORAGE_CODE_ROWS(CODE)                                                             \
    /* Probes and storage */                                                                       \
    CODE(PROBE_DOWN, "probe-down",                                                                 \
         "reghactl show probes {name}, then repair the probed service, or run reghactl disable "   \
         "probe {name} if the probe is wrong")                                                     \
    CODE(PROBE_INCONCLUSIVE, "probe-inconclusive",                                                 \
         "reghactl show probes {name}, then correct the probe or repair the probed service")       \
    CODE(PROBE_LOGIN_MISSING, "probe-login-missing",                                               \
         "reghactl show probes {name}, then set the probe's credentials in regha.conf")            \
    CODE(PROBE_IMAGE_MISSING, "probe-image-missing",                                               \
         "reghactl show probes {name}, then push the image or renew the robot account")            \
    CODE(PROBE_PULL_FAILED, "probe-pull-failed",                                                   \
         "reghactl show probes {name}, then fix the named cause")                                  \
    CODE(REGISTRY_READS_FAILING, "registry-reads-failing",                                         \
         "journalctl -t regha-registry-{name}, then repair the storage or correct its keys")       \
    CODE(REGISTRY_STORAGE_DIFFERS, "registry-storage-differs",                                     \
         "the storage mount or bucket of this node; correct it, then run reghactl registry "       \
         "{name} restart")                                                                         \
    CODE(STORAGE_UNREADABLE, "storage-unreadable",                                                 \
         "reghactl show probes {name}, then restore the storage's quorum or fix the named error")  \
    CODE(STORAGE_UNWRITABLE, "storage-unwritable",                                                 \
         "reghactl show probes {name}, then start the missing storage servers, free space or "     \
         "correct the S3 keys")                                                                    \
    CODE(STORAGE_QUOTA_REACHED, "storage-quota-reached",                                           \
         "reghactl usage, then delete images and run reghactl gc{free}, or raise the "             \
         "bucket's quota")                                                                         \
    CODE(STORAGE_SPACE_LOW, "storage-space-low",                                                   \
         "reghactl usage, then delete images and run reghactl gc{free}, or enlarge the disk")      \
    CODE(STORAGE_FULL, "storage-full",                                                             \
         "reghactl usage, then run reghactl gc{free} --delete-tag REPOSITORY:TAG, or enlarge the " \
         "disk; see \"Recover from a full disk\" in regha-recover(7)")                             \
    CODE(STORAGE_SPACE_UNKNOWN, "storage-space-unknown",                                           \
         "list the store's directories in store.disks of regha.conf, and let the user regha "      \
         "search their parents (chmod o+x)")                                                       \
    CODE(STORAGE_LOSES_WRITES, "storage-loses-writes",                                             \
         "the storage servers' disks and logs, then free or repair the disks and run reghactl "    \
         "verify --deep")                                                                          \
    CODE(FILE_SERVER_UNRESPONSIVE, "file-server-unresponsive",                                     \
         "dmesg, then restart the file server or repair the network")                              \
    CODE(NFS_OPTIONS_UNSAFE, "nfs-options-unsafe", "/etc/fstab; {detail}, then reboot this node")  \
    CODE(STORAGE_NODES_OFFLINE, "storage-nodes-offline",                                           \
         "reghactl show probes {name}, then start the offline storage servers")                    \
    CODE(STORAGE_SERVER_STOPPED, "storage-server-stopped",                                         \
         "the storage server's log on that host, then start the server")                           \
    CODE(STORAGE_SERVER_CUT_OFF, "storage-server-cut-off",                                         \
         "reghactl show breakers, then repair this node's firewall or its storage network")        \
    CODE(STORAGE_DRIVE_OFFLINE, "storage-drive-offline",                                           \
         "mc admin info, then replace or remount the drive before you stop another node")          \
    CODE(STORAGE_SERVER_MISSING, "storage-server-missing",                                         \
         "the storage service on that host; start it, or list the real servers in breaker.peers")  \
    CODE(STORAGE_SERVER_UNRESPONSIVE, "storage-server-unresponsive",                               \
         "reghactl show breakers, then restart that storage server or repair the network")         \
    CODE(BREAKER_OPEN, "breaker-open",                                                             \
         "reghactl show breakers, then start that host or restart its storage server")             \
    CODE(BREAKER_INEFFECTIVE, "breaker-ineffective",                                               \
         "reghactl show breakers and ss -tn, then correct breaker.peers or store.peer_ports")      \
    CODE(BREAKER_UNSUPPORTED, "breaker-unsupported",                                               \
         "journalctl -u regha-net, then boot a kernel with nftables")                              \
    /* Garage's disks and copies */                                                                \
    CODE(STORAGE_DISK_FAILED, "storage-disk-failed",                                               \
         "journalctl -k, then repair the file system, or see \"Replace a disk\" in "               \
         "regha-operate(7)")                                                                       \
    CODE(STORAGE_DISK_SUSPECT, "storage-disk-suspect",                                             \
         "journalctl -k, then repair the disk or reduce its load")                                 \
    CODE(STORAGE_DISK_EXHAUSTED, "storage-disk-exhausted",                                         \
         "df, then remove other files or enlarge the disk; if you cannot, see \"Recover from a "   \
         "full disk\" in regha-recover(7)")                                                        \
    CODE(STORAGE_SERVER_STALE, "storage-server-stale",                                             \
         "reghactl wait 1h redundant; start any storage server that is down")                      \
    CODE(STORAGE_DISK_UNTESTED, "storage-disk-untested",                                           \
         "journalctl -u regha-monitor, then fix the named error")                                  \
    CODE(STORAGE_CATCHING_UP, "storage-catching-up",                                               \
         "reghactl wait 1h redundant; start any storage server that is down")                      \
    CODE(STORAGE_BLOCKS_MISSING, "storage-blocks-missing",                                         \
         "garage block list-errors, then run reghactl verify --deep")                              \
    CODE(STORAGE_BLOCKS_UNCHECKED, "storage-blocks-unchecked",                                     \
         "journalctl -u garage, then fix the named error")                                         \
    CODE(STORAGE_BLOCKS_CORRUPT, "storage-blocks-corrupt",                                         \
         "journalctl -k, then run garage repair --yes scrub start, or replace the disk")           \
    /* Garage's settings */                                                                        \
    CODE(GARAGE_UNCHECKED, "garage-unchecked", "{detail}")                                         \
    CODE(GARAGE_INCONSISTENT, "garage-inconsistent", "{detail}")                                   \
    CODE(MINIO_NOT_DURABLE, "minio-not-durable",                                                   \
         "findmnt, then mount MinIO's drives with dirsync; see regha-storage(7)")                  \
    CODE(GARAGE_NOT_DURABLE, "garage-not-durable", "{detail}")                                     \
    CODE(GARAGE_FEW_COPIES, "garage-few-copies", "{detail}")                                       \
    CODE(GARAGE_UNPATCHED, "garage-unpatched",                                                     \
         "garage --version, then upgrade the storage; see regha-operate(7)")                       \
    CODE(GARAGE_VERSION_UNTESTED, "garage-version-untested",                                       \
         "reghactl verify --deep after each change of the nodes, or upgrade regha")                \
    CODE(GARAGE_SETTINGS_OUTDATED, "garage-settings-outdated",                                     \
         "/etc/garage.toml, then set them and restart Garage, one node at a time")                 \
    CODE(GARAGE_OUTGROWN, "garage-outgrown",                                                       \
         "reghactl usage, then expire old images or run reghactl store move")                      \
    CODE(GARAGE_RECOVERY_UNPREPARED, "garage-recovery-unprepared", "{detail}")                     \
    /* Backup */                                                                                   \
    CODE(BACKUP_MISSING, "backup-missing", "reghactl backup init LOCATION")                        \
    CODE(BACKUP_FAILED, "backup-failed", "fix the named cause, then run reghactl backup")          \
    CODE(BACKUP_OVERDUE, "backup-overdue", "journalctl -u regha-backup, then run reghactl backup") \
    CODE(BACKUP_SPACE_LOW, "backup-space-low",                                                     \
         "enlarge the backup's file system, then run reghactl backup")                             \
    CODE(BACKUP_DAMAGED, "backup-damaged", "reghactl backup check, then run reghactl backup")      \
    CODE(BACKUP_HEALED, "backup-healed",                                                           \
         "journalctl -u regha-backup, then check the backup's disk")                               \
    CODE(BACKUP_ARCHIVED, "backup-archived",                                                       \
         "the bucket's lifecycle rules; remove the transition")                                    \
    CODE(BACKUP_MISDATED, "backup-misdated", "reghactl backup list, then check the nodes' clocks") \
    CODE(BACKUP_SHRUNK, "backup-shrunk",                                                           \
         "reghactl backup list, then restore or run reghactl backup --confirm")                    \
    CODE(SECOND_SITE, "second-site", "if the main site is lost, run reghactl backup promote")      \
    CODE(SECOND_SITE_BEHIND, "second-site-behind",                                                 \
         "reghactl backup list, then check the main site's backups")                               \
    CODE(MOVE_UNFINISHED, "move-unfinished", "wait for reghactl store move, or repeat it")         \
    CODE(ADOPTION_UNFINISHED, "adoption-unfinished",                                               \
         "wait for reghactl adopt on {detail}, or repeat it there")                                \
    CODE(REBUILD_UNFINISHED, "rebuild-unfinished",                                                 \
         "run reghactl restore, then reghactl backup init")                                        \
    CODE(DRILL_UNFINISHED, "drill-unfinished",                                                     \
         "run reghactl restore and reghactl verify --deep, then reghactl reset")                   \
    /* Garbage collection */                                                                       \
    CODE(TAG_BROKEN, "tag-broken", "reghactl undelete {name} {detail}")                            \
    CODE(GC_UNFINISHED, "gc-unfinished", "reghactl show gc; wait, or fix the cause that it names") \
    CODE(GC_UNSCHEDULED, "gc-unscheduled",                                                         \
         "regha.conf; add every = \"24h\"; inside gc, then run reghactl apply")                    \
    CODE(GC_UNCONFIRMED, "gc-unconfirmed",                                                         \
         "reghactl gc {name} --dry-run, then run reghactl gc {name} --confirm")                    \
    CODE(GC_OVERDUE, "gc-overdue",                                                                 \
         "reghactl show gc, then fix the cause and run reghactl gc {name}")                        \
    CODE(GC_FAILED, "gc-failed", "reghactl show gc, then fix the cause and run reghactl gc {name}")

#endif
