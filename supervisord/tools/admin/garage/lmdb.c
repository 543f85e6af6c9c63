/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/lmdb.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC          0xBEEFC0DEU
#define DATA_VERSION   1U
#define PAGE_BYTES_MAX 65536U

struct tree {
    uint32_t page_bytes; /* Only in the first tree. */
    uint16_t flags, depth;
    size_t page_counts[3], entry_count, root_page;
};

/* The file begins with two such pages, which the transactions write in turn. */
struct meta_page {
    size_t page_number;
    uint16_t page_fields[4];
    uint32_t magic, version;
    size_t map_address, map_bytes;
    struct tree trees[2];
    size_t last_page, transaction_id;
};

static int read_meta_page(int fd, off_t offset, struct meta_page *ret_page)
{
    const ssize_t length = pread(fd, ret_page, sizeof(*ret_page), offset);

    if (length < 0)
        return -errno;
    if ((size_t)length < sizeof(*ret_page) || ret_page->magic != MAGIC ||
        ret_page->version != DATA_VERSION)
        return -EBADMSG;
    const uint32_t page_bytes = ret_page->trees[0].page_bytes;
    return page_bytes < sizeof(*ret_page) || page_bytes > PAGE_BYTES_MAX ? -EBADMSG : 0;
}

int admin_lmdb_read_header(int fd, struct admin_lmdb_header *ret_header)
{
    struct meta_page first = {.magic = 0}, second = {.magic = 0};
    struct stat status;
    int r = read_meta_page(fd, 0, &first);

    if (r == 0)
        r = read_meta_page(fd, (off_t)first.trees[0].page_bytes, &second);
    if (r < 0)
        return r;
    if (fstat(fd, &status) < 0)
        return -errno;
    const struct meta_page *newest =
        first.transaction_id > second.transaction_id ? &first : &second;
    ret_header->transaction_id = newest->transaction_id;
    ret_header->is_truncated =
        (uint64_t)status.st_size / newest->trees[0].page_bytes <= newest->last_page;
    return 0;
}
