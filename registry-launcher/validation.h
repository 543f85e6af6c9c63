/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * validation - validates the desired-state messages from reghad and splits their string
 * lists.
 *
 * Pure: no I/O, clock or global state. The messages come from another process and are untrusted.
 * The names in them become file and unit names, and the other members become program arguments and
 * environments. A "list" is a sequence of NUL-terminated strings in one buffer.
 */
#ifndef REGISTRY_LAUNCHER_VALIDATION_H
#define REGISTRY_LAUNCHER_VALIDATION_H

#include <stddef.h>

#include "base/registry_environment.h"
#include "registry-launcher/message.h"

/*
 * Each function validates one kind of desired-state message. It returns NULL if the message is
 * valid, otherwise an error text.
 */
const char *registry_validation_check_registry_desired_state(
    const struct registry_desired_state *desired_state);
const char *registry_validation_check_hook_desired_state(
    const struct registry_hook_desired_state *desired_state);
const char *registry_validation_check_exec_probe_desired_state(
    const struct registry_exec_probe_desired_state *desired_state);

/*
 * Returns true if `name` is safe as a file and unit name: letters, digits, '.', '_' and '-',
 * starting with a letter or digit.
 */
bool registry_validation_is_valid_name(const char *name);

/*
 * Fills `strings` with pointers to the entries of `list`, followed by NULL. Returns the number of
 * entries.
 */
size_t
registry_validation_split_string_list(const char *list, size_t list_bytes,
                                      const char *strings[REGISTRY_STRING_LIST_ITEMS_MAX + 1]);

#endif
