/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/filter/record.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/process.h"

#define RECORD_PATH PROCESS_RUNTIME_DIR "/reghad/filter"

struct entry {
    uint32_t length;
    uint8_t message[WIRE_MESSAGE_BYTES_MAX];
};

bool filter_record_load(struct net_filter_list *ret_list)
{
    CLEANUP(cleanup_fclose) FILE *file = fopen(RECORD_PATH, "re");
    struct entry entry;

    ret_list->count = 0;
    if (!file)
        return false;
    while (ret_list->count < NET_FILTER_REGISTRIES_MAX &&
           fread(&entry, sizeof(entry), 1, file) == 1)
        if (entry.length <= sizeof(entry.message) &&
            wire_decode(&net_message_filter_desired_state, entry.message, entry.length,
                        &ret_list->items[ret_list->count], sizeof(ret_list->items[0])) == 0)
            ret_list->count++;
    return true;
}

int filter_record_save(const struct net_filter_list *list)
{
    const struct file_replace_params params = {.path = RECORD_PATH, .mode = 0600};
    struct entry entries[NET_FILTER_REGISTRIES_MAX] = {0};

    for (size_t i = 0; i < list->count; i++) {
        const int r = wire_encode(&net_message_filter_desired_state, &list->items[i],
                                  entries[i].message, sizeof(entries[i].message));

        if (r < 0)
            return r;
        entries[i].length = (uint32_t)r;
    }
    return file_replace(AT_FDCWD, &params, entries, list->count * sizeof(entries[0]));
}

void filter_record_remove(void)
{
    (void)unlink(RECORD_PATH);
}
