/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the readers of the files in Garage's metadata directory: the database and the disk's record. */
#include <assert.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/file.h"
#include "supervisord/tools/admin/garage/lmdb.h"
#include "supervisord/tools/admin/monitor/test_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const struct garage_monitor_peers peers = {true, 5, 6};
    const int fd = memfd_create("input", MFD_CLOEXEC);
    struct admin_lmdb_header header;
    struct admin_record record;
    int r = file_write_all(fd, (const char *)bytes, size);

    (void)admin_lmdb_read_header(fd, &header);
    if (r == 0)
        r = admin_test_file_read(-1, fd, peers, &record);
    assert(r == 0 && (record.sequence == 0 || record.sequence >= 5) &&
           record.work.scan < REPLICA_SCAN_COUNT);
    close(fd);
    return 0;
}
