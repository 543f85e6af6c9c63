/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config - the simulated cluster's files, and the marks that changes leave in them.
 *
 * Each change appends a comment with a new number, its mark, to one of three files. Nothing removes
 * a mark, so files that lack one are older than files that have it, or belong to another history.
 * This module also replaces the validation in admin/config/stage, which needs a real machine.
 */
#ifndef TESTS_SIMULATION_CONFIG_H
#define TESTS_SIMULATION_CONFIG_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"
#include "tests/supervisord/simulation/machine.h"

#define SIM_CONFIG_BROKEN_LINE "# the registry exits with this line\n"

enum sim_file {
    SIM_FILE_NOTES, /* No program reads it. */
    SIM_FILE_REGHA_CONF,
    SIM_FILE_CONFIG_YML,
    SIM_FILE_COUNT,
};

extern const char *const sim_config_paths[SIM_FILE_COUNT];

void sim_config_write_first_files(struct sim_machine *machine, unsigned nodes);

/* Parses regha.conf for the current machine. Returns NULL if it is invalid. */
struct settings *sim_config_parse(const char *text);

const char *sim_config_get_text(const struct admin_snapshot *files, enum sim_file file);
unsigned sim_config_get_nodes(const struct admin_snapshot *files);
unsigned sim_config_get_witnesses(const struct admin_snapshot *files);

#define SIM_MARKS_MAX 2048

struct sim_marks {
    uint64_t words[SIM_MARKS_MAX / 64];
};

unsigned sim_marks_count_left(void);
unsigned sim_marks_next(void); /* Returns a new mark, which is above 0. */

/* The caller frees the result. */
char *sim_marks_append(const char *text, unsigned mark);

struct sim_marks sim_marks_in_text(const char *text);
struct sim_marks sim_marks_in_files(const struct admin_snapshot *files);
struct sim_marks sim_marks_union(struct sim_marks a, struct sim_marks b);
struct sim_marks sim_marks_intersection(struct sim_marks a, struct sim_marks b);
struct sim_marks sim_marks_difference(struct sim_marks a, struct sim_marks b);
void sim_marks_add(struct sim_marks *marks, unsigned mark);
unsigned sim_marks_last(struct sim_marks marks); /* Returns 0 if there is none. */

#endif
