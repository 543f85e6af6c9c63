/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the recognition of archives, which must depend only on the start of a file. */
#include <assert.h>
#include <stdint.h>

#include "base/macro.h"
#include "supervisord/policy/backup/file_format.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const char *file = (const char *)bytes;
    const size_t start_length = MIN(size, (size_t)BACKUP_FILE_FORMAT_START_BYTES);
    const char *from_start = backup_file_format_detect(file, start_length);
    const char *from_whole = backup_file_format_detect(file, size);

    assert(from_start == from_whole);
    return 0;
}
