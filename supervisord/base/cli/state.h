/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cli/state - the special states of a cluster, and the rules for commands and jobs in each.
 *
 * Pure: no I/O, clock or global state. settings/model/cluster_state.h derives the states.
 */
#ifndef SUPERVISORD_BASE_CLI_STATE_H
#define SUPERVISORD_BASE_CLI_STATE_H

/* Several can apply at once, so a set has one bit for each. Normal operation is the empty set. */
enum cli_state {
    CLI_STATE_ADOPTION,
    CLI_STATE_MOVE,
    CLI_STATE_REBUILD,
    CLI_STATE_DRILL,
    CLI_STATE_SECOND_SITE,
    CLI_STATE_COUNT,
};

#define CLI_STATE_BIT(state) (1U << (state))

struct cli_state_rules {
    /* "" allows the command, and other text is the reason to refuse it. A test rejects NULL. */
    const char *refusals[CLI_STATE_COUNT];
};

extern const struct cli_state_rules cli_state_any, cli_state_for_backup, cli_state_for_backup_init,
    cli_state_for_backup_check, cli_state_for_backup_prune, cli_state_for_follow,
    cli_state_for_promote, cli_state_for_demote, cli_state_for_restore, cli_state_for_move,
    cli_state_for_cache_add, cli_state_for_scheduled_gc;

const char *cli_state_get_name(enum cli_state state);

/* Returns the first of the set `states` in which `rules` refuse, or CLI_STATE_COUNT. */
enum cli_state cli_state_find_refusing(const struct cli_state_rules *rules, unsigned states);

#endif
