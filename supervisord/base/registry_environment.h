/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_environment - builds the environment variables of a registry process.
 *
 * Pure: no I/O, clock or global state. The variables come from reghad's configuration and from an
 * environment file; the launcher adds some, for example for read-only mode. Dynamic loader
 * variables such as LD_PRELOAD are rejected, because they could inject code into an allowlisted
 * program. The launcher's own environment is not inherited: an inherited AWS_CA_BUNDLE makes
 * docker-registry 2.8.2 panic.
 */
#ifndef BASE_REGISTRY_ENVIRONMENT_H
#define BASE_REGISTRY_ENVIRONMENT_H

#include <stddef.h>

/*
 * Maximum number of strings in a list that reghad sends to the launcher, such as a registry's
 * arguments or environment variables.
 */
#define REGISTRY_STRING_LIST_ITEMS_MAX 128

#define REGISTRY_ENVIRONMENT_FILE_BYTES_MAX 8192

/*
 * Returns true if `text` is NAME=value, and NAME consists of letters, digits and '_' and does not
 * start with "LD_".
 */
bool registry_environment_is_valid_variable(const char *text);

/* A list of NAME=value strings with unique names. It does not own the strings. */
struct registry_environment {
    const char *variables[REGISTRY_STRING_LIST_ITEMS_MAX + 1]; /* NULL-terminated. */
    size_t count;
};

enum registry_environment_result {
    REGISTRY_ENVIRONMENT_OK,
    REGISTRY_ENVIRONMENT_BAD_LINE, /* Not NAME=value, or contains control characters. */
    REGISTRY_ENVIRONMENT_DUPLICATE_VARIABLE,
    REGISTRY_ENVIRONMENT_TOO_MANY_VARIABLES,
    /*
     * The name is reserved: the launcher sets it to make the registry read-only or to disable
     * upload purging.
     */
    REGISTRY_ENVIRONMENT_RESERVED_NAME,
};

enum registry_environment_result registry_environment_add(struct registry_environment *environment,
                                                          const char *text);

/* Like registry_environment_add(), but replaces a variable of the same name. */
enum registry_environment_result
registry_environment_replace(struct registry_environment *environment, const char *text);

/*
 * Disables the registry's cache: removes all REGISTRY_STORAGE_CACHE* variables and adds one that
 * empties the storage.cache section. This works in Distribution 2.8 and 3.
 */
enum registry_environment_result
registry_environment_disable_cache(struct registry_environment *environment);

/* Returns true if the name of any variable starts with `prefix`. */
bool registry_environment_has_name_with_prefix(const struct registry_environment *environment,
                                               const char *prefix);

/*
 * Adds the NAME=value lines of an environment file, without unquoting. Blank lines, '#' comments, a
 * UTF-8 byte order mark and the CR of CRLF are ignored. A line overrides a variable that was added
 * before this call.
 *
 * `bytes` is split in place and must stay valid; `bytes[length_bytes]` is written, too. On error,
 * `ret_line` is the line number, counted from 1.
 */
enum registry_environment_result
registry_environment_add_file(struct registry_environment *environment, char *bytes,
                              size_t length_bytes, size_t *ret_line);

/*
 * Variables that start the registry read-only or without upload purging. They are not part of the
 * configuration digest.
 *
 * Only this JSON form works in both docker-registry 2.8 and Distribution 3, whether or not
 * config.yml has a maintenance section. Version 2.8.2 panics on
 * REGISTRY_STORAGE_MAINTENANCE_UPLOADPURGING_ENABLED if the section is missing, and ignores that
 * variable if the section exists.
 */
#define REGISTRY_ENVIRONMENT_READONLY "REGISTRY_STORAGE_MAINTENANCE_READONLY={\"enabled\":true}"
#define REGISTRY_ENVIRONMENT_NO_UPLOAD_PURGING                                                     \
    "REGISTRY_STORAGE_MAINTENANCE_UPLOADPURGING={\"enabled\":false}"
/* The longest value of drain_timeout, so that regha-launcher alone ends the drain. */
#define REGISTRY_ENVIRONMENT_NO_DEBUG_SERVER "REGISTRY_HTTP_DEBUG_ADDR=\"\""
#define REGISTRY_ENVIRONMENT_NO_REDIRECTS    "REGISTRY_STORAGE_REDIRECT_DISABLE=true"
/*
 * By default Distribution 3 sends traces to a collector on localhost, and logs an error every few
 * seconds if there is none. Tracing is therefore disabled unless an OTEL_ variable is set.
 */
#define REGISTRY_ENVIRONMENT_OTEL_PREFIX "OTEL_"
#define REGISTRY_ENVIRONMENT_NO_TRACING  REGISTRY_ENVIRONMENT_OTEL_PREFIX "TRACES_EXPORTER=none"
/*
 * The endpoint that setup gives a Garage that it creates. Only towards that endpoint does regha's
 * build of Distribution omit the SHA-256 of uploaded parts. Other registries ignore the variable.
 */
#define REGISTRY_ENVIRONMENT_CREATED_STORE "REGHA_CREATED_STORE=http://127.0.0.1:3900"
/* With this variable, regha's build of Distribution reports its requests and logs changed tags. */
#define REGISTRY_ENVIRONMENT_NAME_VARIABLE "REGHA_REGISTRY_NAME"
/*
 * Variable that passes the path of the registry's executable to regha-gc, which uses it to find out
 * the registry's version.
 */
#define REGISTRY_ENVIRONMENT_BINARY_PATH_VARIABLE "REGHA_REGISTRY_PROGRAM"
/*
 * regha sets variables with this prefix to make the registry read-only or to disable upload
 * purging, so an environment file must not set them.
 */
#define REGISTRY_ENVIRONMENT_RESERVED_PREFIX "REGISTRY_STORAGE_MAINTENANCE"

#endif
