/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/test_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/ipc/wire.h"
#include "base/macro.h"
#include "supervisord/tools/admin/garage/lmdb.h"

#define FILE_NAME   ".regha-disk-test"
#define DATABASE    "db.lmdb/data.mdb"
#define BLOCK_BYTES 4096
#define TEXT_BYTES  63

struct block {
    char text[TEXT_BYTES];
    uint8_t record_length; /* 0 in the file of regha 0.3.0. */
    uint8_t record[BLOCK_BYTES - TEXT_BYTES - 1];
};

static const struct wire_field fields[] = {
    WIRE_INT_FIELD(admin_record, sequence),
    WIRE_INT_FIELD(admin_record, transaction_id),
    WIRE_BOOL_FIELD(admin_record, was_stopped_cleanly),
    WIRE_BOOL_FIELD(admin_record, has_crashed),
    WIRE_BOOL_FIELD(admin_record, was_restored),
    WIRE_BOOL_FIELD(admin_record, work.is_stale),
    WIRE_BOUNDED_INT_FIELD(admin_record, work.scan, REPLICA_SCAN_COUNT - 1),
    WIRE_BOOL_FIELD(admin_record, work.needs_rescan),
    WIRE_BOOL_FIELD(admin_record, is_new_server),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout layout = {20, 1, sizeof(struct admin_record), fields,
                                          "disk record"};

static int lock_plain_file(int fd)
{
    struct stat status;

    if (fstat(fd, &status) < 0)
        return -errno;
    if (!S_ISREG(status.st_mode) || status.st_nlink > 1)
        return -EEXIST;
    return flock(fd, LOCK_EX) < 0 ? -errno : 0;
}

int admin_test_file_open(int directory_fd)
{
    const int fd = openat(directory_fd, FILE_NAME, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    if (fd < 0)
        return -errno;
    const int r = lock_plain_file(fd);
    if (r < 0)
        cleanup_close(&fd);
    return r < 0 ? r : fd;
}

/* Returns 0 if the database is missing, damaged or not LMDB. */
static uint64_t read_transaction_id(int directory_fd)
{
    CLEANUP(cleanup_close)
    const int fd = openat(directory_fd, DATABASE, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct admin_lmdb_header header;

    return fd < 0 || admin_lmdb_read_header(fd, &header) < 0 ? 0 : header.transaction_id;
}

static bool has_database(int directory_fd)
{
    static const char *const engines[] = {DATABASE, "db.sqlite", "db.fjall"};

    for (size_t i = 0; i < ARRAY_SIZE(engines); i++)
        if (faccessat(directory_fd, engines[i], F_OK, 0) == 0)
            return true;
    return false;
}

int admin_test_file_read(int directory_fd, int fd, struct garage_monitor_peers peers,
                         struct admin_record *ret_record)
{
    struct block block = {.record_length = 0};

    if (pread(fd, &block, sizeof(block), 0) < 0)
        return -errno;
    if (wire_decode(&layout, block.record, block.record_length, ret_record, sizeof(*ret_record)) <
        0)
        *ret_record = (struct admin_record){.has_crashed = block.record_length > 0};
    /* A record with a number would make the server's first start look like one after a crash. */
    if (ret_record->sequence == 0 && !has_database(directory_fd))
        return 0;
    admin_record_advance(ret_record, peers, read_transaction_id(directory_fd));
    return 0;
}

int admin_test_file_write(int fd, const struct admin_record *record)
{
    struct block block = {.text = "regha rewrites this file to test the disk.\n"};
    const int length = wire_encode(&layout, record, block.record, UINT8_MAX);

    assert(length > 0);
    block.record_length = (uint8_t)length;
    const int r = file_write_all(fd, (const char *)&block, sizeof(block));
    if (r < 0)
        return r;
    if (fdatasync(fd) < 0)
        return -errno;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return pread(fd, &block, sizeof(block), 0) < 0 ? -errno : 0;
}
