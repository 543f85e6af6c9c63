/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/history.h"

#include <string.h>

#include "base/integer.h"

/* Format: the epoch, then the revision and the ID of each mark. Numbers are little endian. */
#define EPOCH_BYTES    8
#define REVISION_BYTES 4
#define ID_BYTES       8
#define MARK_BYTES     (REVISION_BYTES + ID_BYTES)

size_t admin_history_encode(const struct admin_history *history,
                            char bytes[ADMIN_HISTORY_BYTES_MAX])
{
    uint8_t *next = (uint8_t *)bytes + EPOCH_BYTES;

    integer_put_le((uint8_t *)bytes, EPOCH_BYTES, history->epoch);
    for (size_t i = 0; i < history->count; i++, next += MARK_BYTES) {
        integer_put_le(next, REVISION_BYTES, history->marks[i].revision);
        integer_put_le(next + REVISION_BYTES, ID_BYTES, history->marks[i].id);
    }
    return EPOCH_BYTES + history->count * MARK_BYTES;
}

void admin_history_decode(const char *bytes, size_t length, struct admin_history *ret_history)
{
    const uint8_t *data = (const uint8_t *)bytes;

    ret_history->epoch = length >= EPOCH_BYTES ? integer_get_le(data, EPOCH_BYTES) : 0;
    ret_history->count = 0;
    for (size_t offset = EPOCH_BYTES;
         offset + MARK_BYTES <= length && ret_history->count < ADMIN_HISTORY_MARKS_MAX;
         offset += MARK_BYTES)
        ret_history->marks[ret_history->count++] = (struct admin_history_mark){
            .revision = (uint32_t)integer_get_le(data + offset, REVISION_BYTES),
            .id = integer_get_le(data + offset + REVISION_BYTES, ID_BYTES)};
}

struct admin_history_mark admin_history_get_last(const struct admin_history *history)
{
    return history->count > 0 ? history->marks[history->count - 1] : (struct admin_history_mark){0};
}

bool admin_history_contains(const struct admin_history *history, struct admin_history_mark mark)
{
    for (size_t i = 0; i < history->count; i++)
        if (history->marks[i].revision == mark.revision && history->marks[i].id == mark.id)
            return true;
    return mark.revision == 0 || (history->count == ADMIN_HISTORY_MARKS_MAX &&
                                  mark.revision <= history->marks[0].revision);
}

static void insert(struct admin_history *history, struct admin_history_mark mark)
{
    struct admin_history_mark *marks = history->marks;

    if (history->count == ADMIN_HISTORY_MARKS_MAX)
        memmove(marks, marks + 1, --history->count * sizeof(*marks));
    size_t i = history->count++;
    for (; i > 0 && marks[i - 1].revision > mark.revision; i--)
        marks[i] = marks[i - 1];
    marks[i] = mark;
}

void admin_history_append(struct admin_history *history, uint64_t id)
{
    insert(history, (struct admin_history_mark){admin_history_get_last(history).revision + 1, id});
}

void admin_history_merge(struct admin_history *history, const struct admin_history *other)
{
    for (size_t i = 0; i < other->count; i++)
        if (!admin_history_contains(history, other->marks[i]))
            insert(history, other->marks[i]);
}

enum admin_history_relation admin_history_compare(const struct admin_history *own,
                                                  const struct admin_history *other)
{
    const bool has_other_all = admin_history_contains(other, admin_history_get_last(own));

    if (admin_history_contains(own, admin_history_get_last(other)))
        return has_other_all ? ADMIN_HISTORY_SAME : ADMIN_HISTORY_OLDER;
    return has_other_all ? ADMIN_HISTORY_NEWER : ADMIN_HISTORY_FORKED;
}
