/* SPDX-License-Identifier: GPL-2.0-or-later */
/* installed - summarizes the generation that root has recorded on a node. */
#ifndef TESTS_SIMULATION_INSTALLED_H
#define TESTS_SIMULATION_INSTALLED_H

#include "supervisord/tools/admin/shared/generation.h"
#include "tests/supervisord/simulation/config.h"
#include "tests/supervisord/simulation/disk.h"

struct sim_installed {
    uint64_t serial; /* 0 if the node has not joined. */
    unsigned flags;
    const char *failure;
    uint64_t files_hash;
    const char *active_texts[SIM_FILE_COUNT]; /* What the node is to have on its disk. */
    /* The rest describes the last files that passed their trial. */
    unsigned nodes, witnesses;
    uint64_t keys_hash;
    struct sim_marks marks;
    const char *texts[SIM_FILE_COUNT];
};

const struct sim_inode *sim_installed_find_file(const struct sim_tree *tree);

/* The result points into `file`, which may be NULL. */
struct sim_installed sim_installed_read(const struct sim_inode *file);

/* Returns the state that would survive a power failure. Valid until the machine's next step. */
const struct sim_installed *sim_installed_get(const struct sim_machine *machine);

bool sim_installed_is_settled(const struct sim_installed *installed);

/* Whether the files in `tree` have every change of the active files. They may also have edits. */
bool sim_installed_is_written(const struct sim_installed *installed, const struct sim_tree *tree);

#endif
