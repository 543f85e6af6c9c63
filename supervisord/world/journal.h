/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * journal - records each event once, both for `show events` and in the log.
 */
#ifndef SUPERVISORD_WORLD_JOURNAL_H
#define SUPERVISORD_WORLD_JOURNAL_H

#include "base/log.h"
#include "supervisord/world/event.h"
#include "supervisord/world/world.h"

/* Describes one event. Strings that do not apply may be empty. */
struct journal_entry {
    enum world_event_kind kind;
    enum log_level level;
    const char *object_name;
    const char *from_state;
    const char *to_state;
};

/* Stores and logs an event. `occurred_at` may be in the past. `format` describes the cause. */
__attribute__((format(printf, 4, 5))) void journal_add(struct world *world,
                                                       struct monotime occurred_at,
                                                       const struct journal_entry *entry,
                                                       const char *format, ...);

#endif
