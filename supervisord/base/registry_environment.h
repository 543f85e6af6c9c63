/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_environment - the variables of a registry: from its goal, from a file, and from its start.
 *
 * Pure. No name is one of the dynamic loader's (LD_PRELOAD): by them a goal could put code of its
 * own into the program that the local policy allows. The launcher's own environment is not passed
 * on: an inherited AWS_CA_BUNDLE makes docker-registry 2.8.2 panic.
 */
#ifndef BASE_REGISTRY_ENVIRONMENT_H
#define BASE_REGISTRY_ENVIRONMENT_H

#include <stdbool.h>
#include <stddef.h>

/* Texts of one list; more are refused. */
#define REGISTRY_GOAL_STRINGS_MAX 128

#define REGISTRY_ENVIRONMENT_FILE_BYTES 8192

/* NAME=value with a name of letters, digits and '_' that is not the dynamic loader's. */
bool registry_environment_is_valid(const char *text);

/* The texts of one environment, no name twice; they lie elsewhere. */
struct registry_environment {
    const char *variables[REGISTRY_GOAL_STRINGS_MAX + 1]; /* behind the last one NULL */
    size_t count;
};

enum registry_environment_result {
    REGISTRY_ENVIRONMENT_OK,
    REGISTRY_ENVIRONMENT_BAD_LINE, /* no NAME=value, or control bytes in it */
    REGISTRY_ENVIRONMENT_DUPLICATE,
    REGISTRY_ENVIRONMENT_TOO_MANY,
    REGISTRY_ENVIRONMENT_RESERVED, /* a name that only a start gives */
};

enum registry_environment_result registry_environment_add(struct registry_environment *environment,
                                                          const char *text);

/* Replaces all variables for storage.cache with one that empties the section, in 2.8 and 3. */
enum registry_environment_result
registry_environment_disable_cache(struct registry_environment *environment);

/* Whether there is a variable whose name begins so. */
bool registry_environment_has_prefix(const struct registry_environment *environment,
                                     const char *prefix);

/*
 * Adds the NAME=value lines of a file, without unquoting. Blank lines, '#' comments, a UTF-8 byte
 * order mark and the CR of CRLF are ignored. A variable from before the file is replaced. `bytes` is
 * split in place and must stay valid; `bytes[length_bytes]` is written, too. `ret_line` is the line
 * of an error, counted from 1.
 */
enum registry_environment_result
registry_environment_add_file(struct registry_environment *environment, char *bytes,
                              size_t length_bytes, size_t *ret_line);

/*
 * A start adds these, as its goal says; they are no part of the registry's identity. The one form
 * that both docker-registry 2.8 and Distribution 3 understand, whether the configuration has the
 * section or not: 2.8.2 panics at REGISTRY_STORAGE_MAINTENANCE_UPLOADPURGING_ENABLED without one
 * and ignores it with one.
 */
#define REGISTRY_ENVIRONMENT_READONLY "REGISTRY_STORAGE_MAINTENANCE_READONLY={\"enabled\":true}"
#define REGISTRY_ENVIRONMENT_NO_PURGING                                                            \
    "REGISTRY_STORAGE_MAINTENANCE_UPLOADPURGING={\"enabled\":false}"
/*
 * Distribution 3 sends traces to a collector on its own machine unless told otherwise, and logs an
 * error each few seconds where there is none. A start adds this if nothing is said of it.
 */
#define REGISTRY_ENVIRONMENT_OTEL_PREFIX "OTEL_"
#define REGISTRY_ENVIRONMENT_NO_TRACES   REGISTRY_ENVIRONMENT_OTEL_PREFIX "TRACES_EXPORTER=none"
/* Tells regha-gc the path of the registry's program, from which it learns the version. */
#define REGISTRY_ENVIRONMENT_PROGRAM "REGHA_REGISTRY_PROGRAM"
/* Names that begin so are reserved for read-only and purging. */
#define REGISTRY_ENVIRONMENT_RESERVED_PREFIX "REGISTRY_STORAGE_MAINTENANCE"

#endif
