/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/access/route.h"

#include <strings.h>

#include "base/macro.h"
#include "base/strbuf.h"

#define API_PREFIX            "/v2/" /* `http.prefix` in config.yml can precede it. */
#define ALPHANUMERICS         "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define REPOSITORY_CHARACTERS ALPHANUMERICS "._-/"
#define REFERENCE_CHARACTERS  ALPHANUMERICS "._-:"
#define PATH_BYTES            1024

static const struct {
    const char *name;
    enum access_operation operation;
} steps[ACCESS_STEP_COUNT] = {
    [ACCESS_STEP_PULL_LOGIN] = {"login", ACCESS_OPERATION_OTHER},
    [ACCESS_STEP_PULL_MANIFEST] = {"manifest", ACCESS_OPERATION_PULL_MANIFEST},
    [ACCESS_STEP_PULL_BLOB] = {"blob", ACCESS_OPERATION_PULL_BLOB},
    [ACCESS_STEP_PUSH_LOGIN] = {"login", ACCESS_OPERATION_OTHER},
    [ACCESS_STEP_BLOB_LOOKUP] = {"blob lookup", ACCESS_OPERATION_PUSH_BLOB},
    [ACCESS_STEP_UPLOAD_START] = {"upload start", ACCESS_OPERATION_PUSH_BLOB},
    [ACCESS_STEP_UPLOAD_DATA] = {"upload data", ACCESS_OPERATION_PUSH_BLOB},
    [ACCESS_STEP_UPLOAD_END] = {"upload end", ACCESS_OPERATION_PUSH_BLOB},
    [ACCESS_STEP_PUSH_MANIFEST] = {"manifest", ACCESS_OPERATION_PUSH_MANIFEST},
    [ACCESS_STEP_DELETE] = {"delete", ACCESS_OPERATION_DELETE},
    [ACCESS_STEP_OTHER] = {"other", ACCESS_OPERATION_OTHER},
};

/* `collection` is the part of the path between the repository and the last component. */
static const struct {
    const char *collection, *method;
    enum access_step step;
} routes[] = {
    {"/manifests", "GET", ACCESS_STEP_PULL_MANIFEST},
    {"/manifests", "HEAD", ACCESS_STEP_PULL_MANIFEST},
    {"/manifests", "PUT", ACCESS_STEP_PUSH_MANIFEST},
    {"/manifests", "DELETE", ACCESS_STEP_DELETE},
    {"/blobs", "GET", ACCESS_STEP_PULL_BLOB},
    {"/blobs", "HEAD", ACCESS_STEP_BLOB_LOOKUP},
    {"/blobs", "DELETE", ACCESS_STEP_DELETE},
    {"/blobs/uploads", "POST", ACCESS_STEP_UPLOAD_START},
    {"/blobs/uploads", "PATCH", ACCESS_STEP_UPLOAD_DATA},
    {"/blobs/uploads", "PUT", ACCESS_STEP_UPLOAD_END},
};

static bool has_only(const char *text, const char *characters)
{
    return text[strspn(text, characters)] == '\0';
}

/* nginx resolves "..", so such a URL may never have been meant for the registry. */
static bool is_repository(const char *name)
{
    return name[0] != '\0' && has_only(name, REPOSITORY_CHARACTERS) && !strstr(name, "..");
}

static bool cut_suffix(char *text, const char *suffix)
{
    const size_t length = strlen(text), suffix_length = strlen(suffix);

    if (length < suffix_length || strcmp(text + length - suffix_length, suffix) != 0)
        return false;
    text[length - suffix_length] = '\0';
    return true;
}

/* `path` follows API_PREFIX. Returns false if it is no valid route of a repository. */
static bool parse_api_path(const char *method, char *path, struct access_route *route)
{
    char *slash = strrchr(path, '/');

    if (!slash)
        return false;
    *slash = '\0';
    for (size_t i = 0; i < ARRAY_SIZE(routes); i++) {
        if (strcmp(method, routes[i].method) != 0 || !cut_suffix(path, routes[i].collection))
            continue;
        /* An upload's last component differs in each attempt. */
        const char *reference = strstr(routes[i].collection, "uploads") ? "" : slash + 1;

        route->step = routes[i].step;
        return is_repository(path) && has_only(reference, REFERENCE_CHARACTERS) &&
               !strstr(slash + 1, "..") &&
               strbuf_format_exact(route->repository, sizeof(route->repository), "%s", path) == 0 &&
               strbuf_format_exact(route->reference, sizeof(route->reference), "%s", reference) ==
                   0;
    }
    return false;
}

/* The actions end a scope, such as "scope=repository%3Aapp%3Apull%2Cpush". */
static bool has_push_scope(const char *query)
{
    static const char *const actions[] = {"%2Cpush", "%3Apush", ",push", ":push"};

    for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
        const size_t length = strlen(actions[i]);

        for (const char *action = query; (action = strcasestr(action, actions[i])); action++)
            if (strchr("&,", action[length]) || strncasecmp(action + length, "%2C", 3) == 0)
                return true;
    }
    return false;
}

bool access_route_parse(const char *method, const char *uri, struct access_route *ret_route)
{
    const size_t path_length = strcspn(uri, "?");
    char path[PATH_BYTES];
    struct strbuf copy = strbuf_from_buffer(path, sizeof(path));

    strbuf_add_bytes(&copy, uri, path_length);
    char *api_path = strstr(path, API_PREFIX);
    if (api_path && parse_api_path(method, api_path + strlen(API_PREFIX), ret_route))
        return true;
    *ret_route = (struct access_route){.step = ACCESS_STEP_OTHER};
    if (api_path)
        return true;
    if (strcmp(path, "/auth/token") != 0 && strcmp(path, "/token") != 0)
        return false;
    if (strcmp(method, "GET") == 0 || strcmp(method, "POST") == 0)
        ret_route->step =
            has_push_scope(uri + path_length) ? ACCESS_STEP_PUSH_LOGIN : ACCESS_STEP_PULL_LOGIN;
    return true;
}

bool access_route_is_push(enum access_step step)
{
    return step >= ACCESS_STEP_PUSH_LOGIN && step <= ACCESS_STEP_PUSH_MANIFEST;
}

bool access_route_is_login(enum access_step step)
{
    return step == ACCESS_STEP_PULL_LOGIN || step == ACCESS_STEP_PUSH_LOGIN;
}

enum access_operation access_route_get_operation(enum access_step step)
{
    return steps[step].operation;
}

const char *access_route_step_name(enum access_step step)
{
    return steps[step].name;
}

const char *access_route_operation_name(enum access_operation operation)
{
    static const char *const names[ACCESS_OPERATION_COUNT] = {
        [ACCESS_OPERATION_PULL_MANIFEST] = "pull-manifest",
        [ACCESS_OPERATION_PULL_BLOB] = "pull-blob",
        [ACCESS_OPERATION_PUSH_BLOB] = "push-blob",
        [ACCESS_OPERATION_PUSH_MANIFEST] = "push-manifest",
        [ACCESS_OPERATION_DELETE] = "delete",
        [ACCESS_OPERATION_OTHER] = "other",
    };

    return names[operation];
}
