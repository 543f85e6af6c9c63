/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * goal_check - whether goals make sense, and their lists of texts.
 *
 * Pure. Goals come from another process, so they are not trusted: names become those of files and
 * units, and arguments and environments of programs are made from the rest.
 */
#ifndef REGISTRY_LAUNCHER_GOAL_CHECK_H
#define REGISTRY_LAUNCHER_GOAL_CHECK_H

#include <stdbool.h>
#include <stddef.h>

#include "base/registry_environment.h"
#include "registry-launcher/message.h"

/* NULL: it makes sense; else what is wrong, in words. */
const char *registry_goal_check_registry(const struct registry_goal *goal);
const char *registry_goal_check_hook(const struct registry_hook_goal *goal);
const char *registry_goal_check_exec(const struct registry_exec_goal *goal);

/*
 * Letters, digits, '.', '_', '-', the first one a letter or a digit: fit for a file and a unit.
 */
bool registry_goal_check_name(const char *name);

/* Points `texts` at the texts of `list`, behind the last one NULL; returns their number. */
size_t registry_goal_check_split(const char *list, size_t list_bytes,
                                 const char *strings[REGISTRY_GOAL_STRINGS_MAX + 1]);

/*
 * A program that runs containers. If it is killed, the container runs on and keeps the port, until
 * the next start (run --replace) removes it: so a taken port is no reason not to start.
 */
bool registry_goal_check_is_container(const char *program);

/* At most `most` texts, each of which ends inside the list and is not empty. */
bool registry_goal_check_is_list(const char *list, size_t list_bytes, size_t max_count);

/* The same, and each an absolute path. */
bool registry_goal_check_is_path_list(const char *list, size_t list_bytes, size_t max_count);

#endif
