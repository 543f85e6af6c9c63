/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core_operator - what operators say about this node takes effect, is told, and is kept.
 *
 * Each of these functions changes world->operator at once and has it written to
 * /var/lib/regha/operator; world->operator_unsaved tells whether it is on the disk. policy/role
 * judges what follows from it.
 */
#ifndef SUPERVISORD_CORE_OPERATOR_H
#define SUPERVISORD_CORE_OPERATOR_H

#include "supervisord/core/state/state.h"

enum core_operator_flags {
    CORE_OPERATOR_ONCE = 1 << 0,   /* only until reghad starts again */
    CORE_OPERATOR_FORCED = 1 << 1, /* even if nobody takes over */
};

/* Reads what was said before; one that cannot be understood is told. Without a path nothing is kept. */
void core_operator_open(struct core *core, const char *path);
void core_operator_close(struct core *core);

/* Each second. Somebody may set the clock: a pause lasts as long as was said. */
void core_operator_tick(struct core *core, int64_t wall_ns, struct monotime now);

/* Ready, drained or in maintenance, from now on. `flags` of enum core_operator_flags. */
void core_operator_set_mode(struct core *core, enum operator_mode mode, uid_t uid, unsigned flags,
                            struct monotime now);

/* `until_wall_ns`: 0 resumes; OPERATOR_FOR_EVER. */
void core_operator_pause(struct core *core, int64_t until_wall_ns, uid_t uid, struct monotime now);

/* -ENOENT: there is no such registry; -ENOSPC: something was said of too many. */
int core_operator_set_run(struct core *core, const char *name, enum operator_run run, uid_t uid,
                          struct err *err);
int core_operator_set_write(struct core *core, const char *name, enum operator_write write,
                            uid_t uid, struct err *err);

/* Whether probe `name` is asked and counts. -ENOENT: there is none; -ENOSPC: too many are disabled. */
int core_operator_enable_probe(struct core *core, const char *name, bool enabled, uid_t uid,
                               struct err *err);

/* Restart registry `name`, forgetting its failures. -ENOENT: there is none. */
int core_operator_restart(struct core *core, const char *name, struct err *err);

/* Forget that registry `name` failed here; NULL: all of them. */
void core_operator_clear_failures(struct core *core, const char *name, uid_t uid);

/* It has had its effect. */
void core_operator_clear_write(struct core *core, const char *name, struct monotime now);

#endif
