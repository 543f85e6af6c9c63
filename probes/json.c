/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/json.h"

#include <stdio.h>
#include <string.h>

#include <json-c/json.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/string_list.h"

#define JSON_DEPTH_MAX           16
#define HARBOR_COMPONENTS_MAX    64
#define TOKEN_LIFETIME_DEFAULT_S 60
#define TOKEN_LIFETIME_MAX_S     86400

static void cleanup_json(json_object **json)
{
    json_object_put(*json);
}

/* Returns NULL if the body is not valid JSON or is followed by anything but whitespace. */
static json_object *parse_body(const char *body, size_t bytes)
{
    json_tokener *const tokener = json_tokener_new_ex(JSON_DEPTH_MAX);
    json_object *json = NULL;
    size_t used_bytes;

    if (tokener == NULL || bytes > PROBE_JSON_INPUT_BYTES_MAX) {
        json_tokener_free(tokener);
        return NULL;
    }
    json = json_tokener_parse_ex(tokener, body, (int)bytes);
    used_bytes = json_tokener_get_parse_end(tokener);
    while (used_bytes < bytes && strchr(" \t\r\n", body[used_bytes]) != NULL &&
           body[used_bytes] != '\0')
        used_bytes++;
    if (json_tokener_get_error(tokener) != json_tokener_success || used_bytes < bytes) {
        json_object_put(json);
        json = NULL;
    }
    json_tokener_free(tokener);
    return json;
}

static void copy_printable(const char *text, char dest[PROBE_JSON_VALUE_TEXT_BYTES])
{
    const size_t length_bytes = strnlen(text, PROBE_JSON_VALUE_TEXT_BYTES - 1);

    for (size_t i = 0; i < length_bytes; i++)
        dest[i] = text[i] >= ' ' && text[i] <= '~' ? text[i] : '?';
    dest[length_bytes] = '\0';
}

static const char *get_value_text(json_object *json)
{
    if (json_object_is_type(json, json_type_string))
        return json_object_get_string(json);
    return json_object_to_json_string_ext(json, JSON_C_TO_STRING_PLAIN);
}

enum probe_http_body_check probe_json_check_value(const char *body, size_t bytes,
                                                  const struct probe_expected_response *expectation,
                                                  char ret_found_value[PROBE_JSON_VALUE_TEXT_BYTES])
{
    json_object *found_value = NULL;
    const char *text;

    ret_found_value[0] = '\0';
    CLEANUP(cleanup_json)
    json_object *json = parse_body(body, bytes);
    if (json == NULL)
        return PROBE_HTTP_BODY_INVALID_JSON;
    if (json_pointer_get(json, expectation->json_pointer, &found_value) < 0)
        return PROBE_HTTP_BODY_JSON_MEMBER_MISSING;
    text = get_value_text(found_value);
    copy_printable(text, ret_found_value);
    return expectation->json_value[0] == '\0' || strcmp(text, expectation->json_value) == 0
               ? PROBE_HTTP_BODY_MATCHES
               : PROBE_HTTP_BODY_JSON_VALUE_MISMATCH;
}

/* Returns the value of a string member, or "" if it is missing or not a string. */
static const char *get_string_member(json_object *json, const char *name)
{
    json_object *member = NULL;

    if (!json_object_is_type(json, json_type_object) ||
        !json_object_object_get_ex(json, name, &member) ||
        !json_object_is_type(member, json_type_string))
        return "";
    return json_object_get_string(member);
}

static bool is_selected_component(const struct probe_params *params, const char *name)
{
    return params->harbor_components_bytes == 0 ||
           string_list_contains(params->harbor_components, params->harbor_components_bytes, name);
}

static bool has_component(json_object *components, const char *name)
{
    const size_t count = json_object_array_length(components);

    for (size_t i = 0; i < count && i < HARBOR_COMPONENTS_MAX; i++)
        if (strcmp(get_string_member(json_object_array_get_idx(components, i), "name"), name) == 0)
            return true;
    return false;
}

/*
 * Returns the first Harbor component that the probe requires but the response does not list, or
 * NULL.
 */
static const char *find_missing_component(json_object *components,
                                          const struct probe_params *params)
{
    STRING_LIST_FOR_EACH (component, params->harbor_components, params->harbor_components_bytes)
        if (!has_component(components, component))
            return component;
    return NULL;
}

/*
 * Appends a Harbor component to the list of unhealthy ones, such as "database (connection refused),
 * redis". An unnamed component appears as "?".
 */
static void append_unhealthy_component(char *text, json_object *component)
{
    const char *const error = get_string_member(component, "error");
    const char *const raw_name = get_string_member(component, "name");
    const char *const name = raw_name[0] != '\0' ? raw_name : "?";
    const size_t used_bytes = strlen(text), free_bytes = PROBE_JSON_VALUE_TEXT_BYTES - used_bytes;
    const int name_length_max = 24;
    const size_t error_length_max = 56;

    if (used_bytes > 0 || error[0] == '\0')
        (void)snprintf(text + used_bytes, free_bytes, "%s%.*s", used_bytes > 0 ? ", " : "",
                       name_length_max, name);
    else if (strlen(error) <= error_length_max)
        (void)snprintf(text, free_bytes, "%.*s (%s)", name_length_max, name, error);
    else /* Go's errors end with their cause. */
        (void)snprintf(text, free_bytes, "%.*s (...%.*s)", name_length_max, name,
                       (int)error_length_max, error + strlen(error) - error_length_max);
}

enum probe_http_body_check
probe_json_check_harbor_health(const char *body, size_t bytes, const struct probe_params *params,
                               char ret_unhealthy_names[PROBE_JSON_VALUE_TEXT_BYTES])
{
    char unhealthy_names[PROBE_JSON_VALUE_TEXT_BYTES] = "";
    json_object *components = NULL;
    const char *missing_component;

    ret_unhealthy_names[0] = '\0';
    CLEANUP(cleanup_json)
    json_object *json = parse_body(body, bytes);
    if (json == NULL)
        return PROBE_HTTP_BODY_INVALID_JSON;
    if (!json_object_is_type(json, json_type_object) ||
        !json_object_object_get_ex(json, "components", &components) ||
        !json_object_is_type(components, json_type_array) ||
        json_object_array_length(components) == 0)
        return PROBE_HTTP_BODY_JSON_MEMBER_MISSING;
    missing_component = find_missing_component(components, params);
    copy_printable(missing_component != NULL ? missing_component : "", ret_unhealthy_names);
    if (missing_component != NULL)
        return PROBE_HTTP_BODY_JSON_MEMBER_MISSING;
    for (size_t i = 0; i < json_object_array_length(components) && i < HARBOR_COMPONENTS_MAX; i++) {
        json_object *const component = json_object_array_get_idx(components, i);

        if (is_selected_component(params, get_string_member(component, "name")) &&
            strcmp(get_string_member(component, "status"), "healthy") != 0)
            append_unhealthy_component(unhealthy_names, component);
    }
    copy_printable(unhealthy_names, ret_unhealthy_names);
    return unhealthy_names[0] == '\0' ? PROBE_HTTP_BODY_MATCHES
                                      : PROBE_HTTP_BODY_JSON_VALUE_MISMATCH;
}

/* Checks the b64token syntax of RFC 6750 section 2.1. */
static bool is_valid_bearer_token(const char *text)
{
    const size_t length_bytes = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                             "0123456789-._~+/=");

    return length_bytes > 0 && length_bytes < PROBE_JSON_BEARER_TOKEN_BYTES &&
           text[length_bytes] == '\0';
}

static int get_token_lifetime_s(json_object *json)
{
    json_object *member = NULL;
    int64_t lifetime_s = TOKEN_LIFETIME_DEFAULT_S;

    if (json_object_object_get_ex(json, "expires_in", &member) &&
        json_object_is_type(member, json_type_int))
        lifetime_s = json_object_get_int64(member);
    return (int)MIN(MAX(lifetime_s, 0), TOKEN_LIFETIME_MAX_S);
}

/*
 * json-c's copy of the bearer token cannot be wiped from memory. This is acceptable because tokens
 * are short-lived.
 */
bool probe_json_parse_bearer_token(const char *body, size_t bytes,
                                   char ret_token[PROBE_JSON_BEARER_TOKEN_BYTES],
                                   int *ret_lifetime_s)
{
    const char *token;

    CLEANUP(cleanup_json)
    json_object *json = parse_body(body, bytes);
    if (json == NULL || !json_object_is_type(json, json_type_object))
        return false;
    token = get_string_member(json, "token");
    if (token[0] == '\0') /* Fall back to "access_token", the member name that OAuth 2.0 uses. */
        token = get_string_member(json, "access_token");
    if (!is_valid_bearer_token(token))
        return false;
    memcpy(ret_token, token, strlen(token) + 1);
    *ret_lifetime_s = get_token_lifetime_s(json);
    return true;
}

/*
 * Copies the digest of the descriptor at the JSON pointer. Accepts sha256 and sha512 (OCI image
 * specification, "Registered algorithms").
 */
static bool read_descriptor_digest(json_object *json, const char *json_pointer,
                                   char digest[PROBE_JSON_DIGEST_BYTES])
{
    json_object *descriptor = NULL;

    if (json_pointer_get(json, json_pointer, &descriptor) < 0)
        return false;
    const char *const text = get_string_member(descriptor, "digest");
    const size_t prefix_bytes = strlen("sha256:");
    const size_t hex_digit_count = strncmp(text, "sha256:", prefix_bytes) == 0   ? 64
                                   : strncmp(text, "sha512:", prefix_bytes) == 0 ? 128
                                                                                 : 0;
    if (hex_digit_count == 0 ||
        strspn(text + prefix_bytes, "0123456789abcdef") != hex_digit_count ||
        text[prefix_bytes + hex_digit_count] != '\0')
        return false;
    memcpy(digest, text, prefix_bytes + hex_digit_count + 1);
    return true;
}

enum probe_json_next_pull_object
probe_json_find_next_pull_object(const char *body, size_t bytes,
                                 char ret_digest[PROBE_JSON_DIGEST_BYTES])
{
    ret_digest[0] = '\0';
    CLEANUP(cleanup_json)
    json_object *json = parse_body(body, bytes);
    if (json == NULL)
        return PROBE_JSON_PULL_NOTHING;
    if (read_descriptor_digest(json, "/config", ret_digest))
        return PROBE_JSON_PULL_BLOB;
    return read_descriptor_digest(json, "/manifests/0", ret_digest) ? PROBE_JSON_PULL_MANIFEST
                                                                    : PROBE_JSON_PULL_NOTHING;
}
