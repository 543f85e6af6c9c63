/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/descent.h"

void admin_descent_get_history(const struct admin_snapshot *files,
                               struct admin_history *ret_history)
{
    const struct admin_file *entry = admin_snapshot_find(files, ADMIN_HISTORY_ENTRY);

    admin_history_decode(entry ? entry->data : "", entry ? entry->length : 0, ret_history);
}

struct admin_history_mark admin_descent_get_mark(const struct admin_snapshot *files)
{
    struct admin_history history;

    admin_descent_get_history(files, &history);
    return admin_history_get_last(&history);
}

static enum admin_history_relation compare_histories(const struct admin_generation *own,
                                                     const struct admin_generation *other,
                                                     bool *ret_is_same_epoch)
{
    struct admin_history own_history, other_history;

    admin_descent_get_history(admin_generation_get_proven(own), &own_history);
    admin_descent_get_history(admin_generation_get_proven(other), &other_history);
    *ret_is_same_epoch = own_history.epoch == other_history.epoch;
    return admin_history_compare(&own_history, &other_history);
}

static enum admin_history_relation compare_serials(const struct admin_generation *own,
                                                   const struct admin_generation *other)
{
    if (own->serial != other->serial)
        return other->serial > own->serial ? ADMIN_HISTORY_NEWER : ADMIN_HISTORY_OLDER;
    if (!((own->flags ^ other->flags) & ADMIN_GENERATION_TRIAL) &&
        !admin_snapshot_differs(&own->files, &other->files, ""))
        return ADMIN_HISTORY_SAME;
    /* Neither a trial nor the result of a force on this node has been promised to anyone. */
    if ((own->flags & ADMIN_GENERATION_FORCED) ||
        !admin_snapshot_differs(admin_generation_get_proven(own),
                                admin_generation_get_proven(other), ""))
        return ADMIN_HISTORY_NEWER;
    return ADMIN_HISTORY_FORKED;
}

enum admin_history_relation admin_descent_compare(const struct admin_generation *own,
                                                  const struct admin_generation *cluster)
{
    bool is_same_epoch;
    const enum admin_history_relation relation = compare_histories(own, cluster, &is_same_epoch);

    if (is_same_epoch)
        return relation == ADMIN_HISTORY_SAME ? compare_serials(own, cluster) : relation;
    /* After a forced removal, reghad still holds a generation of the former epoch. */
    return (own->flags & ADMIN_GENERATION_FORCED) || relation == ADMIN_HISTORY_SAME ||
                   relation == ADMIN_HISTORY_OLDER
               ? ADMIN_HISTORY_OLDER
               : ADMIN_HISTORY_FORKED;
}

enum admin_history_relation admin_descent_compare_ticket(const struct admin_generation *own,
                                                         const struct admin_generation *ticket)
{
    bool is_same_epoch;
    const enum admin_history_relation relation = compare_histories(own, ticket, &is_same_epoch);

    /* A forced removal by a release without epochs shows only in the serial. */
    if (!is_same_epoch || own->serial >= ticket->serial + ADMIN_DESCENT_FORCED_SERIAL_STEP ||
        admin_snapshot_differs(&own->files, &ticket->files, ADMIN_GENERATION_ID_ENTRY))
        return ADMIN_HISTORY_FORKED;
    if (relation != ADMIN_HISTORY_SAME)
        return relation;
    return ticket->serial <= own->serial &&
                   admin_snapshot_differs(admin_generation_get_proven(own), &ticket->files,
                                          ADMIN_GENERATION_KEYS_ENTRY)
               ? ADMIN_HISTORY_FORKED
               : compare_serials(own, ticket);
}
