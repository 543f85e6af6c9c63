/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state - the generation that this node has installed, and the installation of another one.
 *
 * The state is saved before the first file is written, so an interrupted installation is completed
 * by the next run. The caller holds the lock of admin_disk_lock().
 */
#ifndef SUPERVISORD_ADMIN_SHARED_STATE_H
#define SUPERVISORD_ADMIN_SHARED_STATE_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/shared/generation.h"

struct admin_state {
    FILE *out;                          /* For notices. */
    struct arena *arena;                /* Holds every generation that the state has had. */
    struct admin_generation generation; /* Its serial is 0 if this node has not opted in. */
    struct settings *settings;          /* Parsed from the active files; NULL if that failed. */
    size_t saved_edit_count;            /* Local edits that were saved aside. */
    bool is_offline;                    /* reghad is about to start, so it needs no reload. */
    bool is_joining;                    /* The files on disk are not edits, and are all replaced. */
    /* The last installation has failed because the files are invalid here or reghad refuses them. */
    bool is_rejected;
};

int admin_state_load(FILE *out, struct admin_state **ret_state, struct err *err);
void admin_state_free(struct admin_state **state); /* For CLEANUP(). */

/*
 * Validates the active files of `generation`, writes those that have changed and reloads reghad.
 * Local edits of these files are saved aside. The state is unchanged if the files are invalid.
 */
int admin_state_install(struct admin_state *state, const struct admin_generation *generation,
                        struct err *err);

/* Saves the installed files aside that `next` would change or remove. */
int admin_state_keep_replaced_files(struct admin_state *state, const struct admin_snapshot *next,
                                    struct err *err);

/* Completes an installation that was interrupted or has failed. Does nothing otherwise. */
int admin_state_finish_install(struct admin_state *state, struct err *err);

/* Saves the local edits aside and writes the installed files again. */
int admin_state_discard_edits(struct admin_state *state, struct err *err);

/*
 * Sets whether the next run discards the local edits if this process dies. The next installation
 * turns that off.
 */
int admin_state_discard_edits_after_crash(const struct admin_state *state, bool is_enabled,
                                          struct err *err);

/* Whether an installation has saved local edits aside since admin_state_clear_displaced_edits(). */
bool admin_state_has_displaced_edits(void);
void admin_state_clear_displaced_edits(void);

/* Lists the copies of this node's edits that still exist. */
void admin_state_print_saved_edits(const struct admin_state *state);

/* Switches between the files on trial and the former ones. */
int admin_state_set_reverted(struct admin_state *state, bool is_reverted, struct err *err);

#endif
