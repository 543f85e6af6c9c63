/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/cli/state.h"

#define ALLOWED             ""
#define ADOPTION_UNFINISHED "an adoption is unfinished; continue it with `reghactl adopt`"
#define MOVE_UNFINISHED     "a move is unfinished; repeat reghactl store move, or end it with --end"
#define REBUILD_UNFINISHED                                                                         \
    "the rebuild is not finished; after reghactl restore, run reghactl backup init"
#define DRILL_ONLY_READS "a drill only reads the backup; reghactl reset ends it"
#define SECOND_SITE_ONLY_READS                                                                     \
    "a second site only reads the backup; run this at the main site, or run reghactl backup promote first"

const struct cli_state_rules cli_state_any = {{
    [CLI_STATE_ADOPTION] = ALLOWED,
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = ALLOWED,
    [CLI_STATE_SECOND_SITE] = ALLOWED,
}};

/* At a second site, the command copies from the backup. */
const struct cli_state_rules cli_state_for_backup = {{
    [CLI_STATE_ADOPTION] = ALLOWED,
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = REBUILD_UNFINISHED,
    [CLI_STATE_DRILL] = DRILL_ONLY_READS,
    [CLI_STATE_SECOND_SITE] = ALLOWED,
}};

const struct cli_state_rules cli_state_for_backup_init = {{
    [CLI_STATE_ADOPTION] = ALLOWED,
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = DRILL_ONLY_READS,
    [CLI_STATE_SECOND_SITE] = SECOND_SITE_ONLY_READS,
}};

const struct cli_state_rules cli_state_for_backup_check = {{
    [CLI_STATE_ADOPTION] = ALLOWED,
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = ALLOWED,
    [CLI_STATE_SECOND_SITE] = SECOND_SITE_ONLY_READS,
}};

const struct cli_state_rules cli_state_for_backup_prune = {{
    [CLI_STATE_ADOPTION] = ALLOWED,
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = REBUILD_UNFINISHED,
    [CLI_STATE_DRILL] = DRILL_ONLY_READS,
    [CLI_STATE_SECOND_SITE] = SECOND_SITE_ONLY_READS,
}};

/* The end of an adoption or a move would let the second site accept pushes, and then delete them. */
const struct cli_state_rules cli_state_for_follow = {{
    [CLI_STATE_ADOPTION] = ADOPTION_UNFINISHED,
    [CLI_STATE_MOVE] = MOVE_UNFINISHED,
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = DRILL_ONLY_READS,
    [CLI_STATE_SECOND_SITE] = ALLOWED,
}};

const struct cli_state_rules cli_state_for_demote = {{
    [CLI_STATE_ADOPTION] = ADOPTION_UNFINISHED,
    [CLI_STATE_MOVE] = MOVE_UNFINISHED,
    [CLI_STATE_REBUILD] = REBUILD_UNFINISHED,
    [CLI_STATE_DRILL] = DRILL_ONLY_READS,
    [CLI_STATE_SECOND_SITE] = ALLOWED,
}};

const struct cli_state_rules cli_state_for_promote = {{
    [CLI_STATE_ADOPTION] = ALLOWED,
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = DRILL_ONLY_READS,
    [CLI_STATE_SECOND_SITE] = ALLOWED,
}};

const struct cli_state_rules cli_state_for_restore = {{
    [CLI_STATE_ADOPTION] =
        "the adoption would delete these images again; first finish reghactl adopt",
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = ALLOWED,
    [CLI_STATE_SECOND_SITE] =
        "a second site would delete these images again; run reghactl backup promote first",
}};

const struct cli_state_rules cli_state_for_move = {{
    [CLI_STATE_ADOPTION] = ADOPTION_UNFINISHED,
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = ALLOWED,
    [CLI_STATE_SECOND_SITE] =
        "a second site needs no move: change its storage with `reghactl setup`, and repeat `reghactl backup follow`",
}};

/* A cache takes the registry's storage and certificate, which these operations replace. */
const struct cli_state_rules cli_state_for_cache_add = {{
    [CLI_STATE_ADOPTION] = ADOPTION_UNFINISHED,
    [CLI_STATE_MOVE] = "reghactl store move is not finished",
    [CLI_STATE_REBUILD] = ALLOWED,
    [CLI_STATE_DRILL] = ALLOWED,
    [CLI_STATE_SECOND_SITE] = ALLOWED,
}};

/* After a rebuild, the former cluster may still use the store, with newer retention rules. */
const struct cli_state_rules cli_state_for_scheduled_gc = {{
    [CLI_STATE_ADOPTION] = "reghactl adopt is not finished",
    [CLI_STATE_MOVE] = ALLOWED,
    [CLI_STATE_REBUILD] = "the rebuild is not finished; reghactl backup init ends it",
    [CLI_STATE_DRILL] = DRILL_ONLY_READS,
    [CLI_STATE_SECOND_SITE] = ALLOWED,
}};

const char *cli_state_get_name(enum cli_state state)
{
    static const char *const names[CLI_STATE_COUNT] = {
        [CLI_STATE_ADOPTION] = "adoption",       [CLI_STATE_MOVE] = "move",
        [CLI_STATE_REBUILD] = "rebuild",         [CLI_STATE_DRILL] = "drill",
        [CLI_STATE_SECOND_SITE] = "second site",
    };

    return names[state];
}

enum cli_state cli_state_find_refusing(const struct cli_state_rules *rules, unsigned states)
{
    for (enum cli_state state = 0; state < CLI_STATE_COUNT; state++)
        if ((states & CLI_STATE_BIT(state)) && rules->refusals[state][0] != '\0')
            return state;
    return CLI_STATE_COUNT;
}
