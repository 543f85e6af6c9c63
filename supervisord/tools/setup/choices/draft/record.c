/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/draft/record.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/snapshot.h"
#include "supervisord/tools/setup/model/nodes.h"

#define RECORD_BYTES_MAX 65536

enum field_type {
    FIELD_TEXT, /* An array of char. */
    FIELD_PATH, /* A pointer to const char. */
    FIELD_FLAG,
};

enum storage { STORAGE_ANY, STORAGE_CREATED, STORAGE_DIRECTORY, STORAGE_S3 };

#define MEMBER(name)                                                                               \
    offsetof(struct setup_choices, name), sizeof(((struct setup_choices *)NULL)->name)

static const struct field {
    const char *key;
    enum field_type type;
    enum storage storage;
    size_t offset, size_bytes;
} fields[] = {
    {"address", FIELD_TEXT, STORAGE_ANY, MEMBER(answers.virtual_address)},
    {"port", FIELD_TEXT, STORAGE_ANY, MEMBER(answers.port)},
    {"vrid", FIELD_TEXT, STORAGE_ANY, MEMBER(answers.vrid)},
    {"create-store", FIELD_TEXT, STORAGE_CREATED, MEMBER(store_directory)},
    {"garage", FIELD_PATH, STORAGE_CREATED, MEMBER(server.program)},
    {"metadata-directory", FIELD_TEXT, STORAGE_CREATED, MEMBER(server.metadata_directory)},
    {"folder", FIELD_TEXT, STORAGE_DIRECTORY, MEMBER(answers.directory)},
    {"s3", FIELD_TEXT, STORAGE_S3, MEMBER(answers.minio_url)},
    {"region", FIELD_TEXT, STORAGE_S3, MEMBER(answers.region)},
    {"bucket", FIELD_TEXT, STORAGE_S3, MEMBER(answers.bucket)},
    {"access-key", FIELD_TEXT, STORAGE_S3, MEMBER(answers.access_key)},
    {"storage-ca", FIELD_PATH, STORAGE_S3, MEMBER(storage_ca_path)},
    {"garage-config", FIELD_PATH, STORAGE_S3, MEMBER(garage_config_path)},
    {"tls", FIELD_FLAG, STORAGE_ANY, MEMBER(enables[SETUP_FEATURE_TLS])},
    {"public-name", FIELD_TEXT, STORAGE_ANY, MEMBER(public_name)},
    {"certificate", FIELD_PATH, STORAGE_ANY, MEMBER(certificate_path)},
    {"certificate-key", FIELD_PATH, STORAGE_ANY, MEMBER(private_key_path)},
    {"login", FIELD_TEXT, STORAGE_ANY, MEMBER(login_user)},
    {"roles", FIELD_FLAG, STORAGE_ANY, MEMBER(enables[SETUP_FEATURE_ROLES])},
    {"node-proxy", FIELD_FLAG, STORAGE_ANY, MEMBER(uses_node_proxy)},
    {"backup", FIELD_TEXT, STORAGE_ANY, MEMBER(backup_location)},
    {"former-backup", FIELD_TEXT, STORAGE_ANY, MEMBER(former_backup_location)},
    {"correction", FIELD_FLAG, STORAGE_ANY, MEMBER(is_correction)},
};

void setup_record_free(struct json_object **record)
{
    json_object_put(*record);
    *record = NULL;
}

/* Returns NULL unless `value` is a string. */
static const char *get_string(struct json_object *value)
{
    return json_object_is_type(value, json_type_string) ? json_object_get_string(value) : NULL;
}

/* From the choices to the record. */

/* A created Garage also has the settings of S3, but setup generates those. */
static enum storage get_storage(const struct setup_choices *choices)
{
    if (choices->store_directory[0] != '\0')
        return STORAGE_CREATED;
    if (choices->answers.directory[0] != '\0')
        return STORAGE_DIRECTORY;
    return setup_answers_has_s3_setting(&choices->answers) ? STORAGE_S3 : STORAGE_ANY;
}

static struct json_object *encode_path(const char *path)
{
    CLEANUP(cleanup_free_string) char *absolute = path[0] == '/' ? NULL : realpath(path, NULL);

    return json_object_new_string(absolute ? absolute : path);
}

/* Returns NULL if the option is not set. */
static struct json_object *encode_field(const struct field *field,
                                        const struct setup_choices *choices)
{
    const void *member = (const char *)choices + field->offset;

    if (field->type == FIELD_FLAG)
        return *(const bool *)member ? json_object_new_boolean(true) : NULL;
    if (field->type == FIELD_TEXT)
        return *(const char *)member != '\0' ? json_object_new_string(member) : NULL;
    const char *path = *(const char *const *)member;
    return path ? encode_path(path) : NULL;
}

static void update_lists(struct json_object *record, const struct setup_choices *choices)
{
    char nodes[SETUP_NODES_LIST_BYTES];
    struct json_object *names = choices->dns_name_count > 0 ? json_object_new_array() : NULL;

    setup_nodes_format(&choices->answers, nodes, sizeof(nodes));
    if (choices->answers.node_count > 0)
        json_object_object_add(record, "nodes", json_object_new_string(nodes));
    if (!names)
        return;
    for (size_t i = 0; i < choices->dns_name_count; i++)
        json_object_array_add(names, json_object_new_string(choices->dns_names[i]));
    json_object_object_add(record, "dns-names", names);
}

static void remove_declined(struct json_object *record, const struct setup_choices *choices)
{
    static const char *const keys[SETUP_FEATURE_COUNT][7] = {
        [SETUP_FEATURE_TLS] = {"tls", "public-name", "dns-names", "certificate", "certificate-key",
                               "node-proxy"},
        [SETUP_FEATURE_LOGIN] = {"login", "roles", "node-proxy"},
        [SETUP_FEATURE_ROLES] = {"roles", "node-proxy"},
    };

    for (enum setup_feature i = 0; i < SETUP_FEATURE_COUNT; i++)
        for (const char *const *key = keys[i]; choices->declines[i] && *key; key++)
            json_object_object_del(record, *key);
}

void setup_record_update(struct json_object *record, const struct setup_choices *choices)
{
    const enum storage storage = get_storage(choices);

    remove_declined(record, choices);
    update_lists(record, choices);
    for (const struct field *field = fields; field < fields + ARRAY_SIZE(fields); field++) {
        if (storage != STORAGE_ANY && field->storage != STORAGE_ANY && field->storage != storage) {
            json_object_object_del(record, field->key);
            continue;
        }
        struct json_object *value = encode_field(field, choices);
        if (value)
            json_object_object_add(record, field->key, value);
    }
}

/* From the record to the choices. */

static bool decode_field(const struct field *field, struct json_object *value,
                         struct setup_choices *choices)
{
    void *member = (char *)choices + field->offset;
    const char *text = get_string(value);

    if (field->type == FIELD_FLAG) {
        *(bool *)member = json_object_get_boolean(value);
        return true;
    }
    if (value && !text)
        return false;
    if (field->type == FIELD_TEXT)
        return strbuf_format_exact(member, field->size_bytes, "%s", text ? text : "") >= 0;
    *(const char **)member = text;
    return true;
}

static bool decode_dns_names(struct json_object *names, struct setup_choices *choices)
{
    if (!names)
        return true;
    if (!json_object_is_type(names, json_type_array) ||
        json_object_array_length(names) > SETUP_CHOICES_DNS_NAMES_MAX)
        return false;
    choices->dns_name_count = json_object_array_length(names);
    for (size_t i = 0; i < choices->dns_name_count; i++) {
        choices->dns_names[i] = get_string(json_object_array_get_idx(names, i));
        if (!choices->dns_names[i])
            return false;
    }
    return true;
}

int setup_record_apply(struct json_object *record, struct setup_choices *choices, struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    const char *nodes = get_string(json_object_object_get(record, "nodes"));
    bool is_valid = nodes && decode_dns_names(json_object_object_get(record, "dns-names"), choices);

    for (size_t i = 0; is_valid && i < ARRAY_SIZE(fields); i++)
        is_valid = decode_field(&fields[i], json_object_object_get(record, fields[i].key), choices);
    if (is_valid && choices->storage_ca_path)
        is_valid = strbuf_format_exact(answers->storage_ca_path, sizeof(answers->storage_ca_path),
                                       "%s", choices->storage_ca_path) >= 0;
    if (!is_valid)
        return err_set(err, EINVAL, "a saved answer is invalid");
    choices->enables[SETUP_FEATURE_SHARED_CONFIG] = true;
    choices->enables[SETUP_FEATURE_LOGIN] = choices->login_user[0] != '\0';
    return setup_nodes_parse(nodes, answers, err);
}

void setup_record_relocate(struct json_object *record, const char *directory)
{
    char moved_path[PATH_MAX];

    for (const struct field *field = fields; field < fields + ARRAY_SIZE(fields); field++) {
        const char *path = get_string(json_object_object_get(record, field->key));

        if (field->type == FIELD_PATH && path &&
            strbuf_format_exact(moved_path, sizeof(moved_path), "%s%s", directory, path) >= 0 &&
            access(moved_path, F_OK) == 0)
            json_object_object_add(record, field->key, json_object_new_string(moved_path));
    }
}

/* The files. */

struct json_object *setup_record_load(void)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct setup_choices choices = {.dns_name_count = 0};
    struct err ignored_err;

    if (access(PROCESS_DRAFT_PATH, F_OK) < 0 ||
        file_read(SETUP_RECORD_PATH, RECORD_BYTES_MAX, &file, &ignored_err) < 0)
        return NULL;
    CLEANUP(setup_record_free) struct json_object *saved = json_tokener_parse(file.bytes);
    if (setup_record_apply(saved, &choices, &ignored_err) < 0) {
        fputs("Warning: " SETUP_RECORD_PATH " is damaged, so setup cannot correct this cluster.\n",
              stderr);
        return NULL;
    }
    /* Records are compared, so this one must have no key that is unknown here. */
    struct json_object *record = json_object_new_object();
    if (record)
        setup_record_update(record, &choices);
    return record;
}

static int write_file(const char *path, const char *text, struct err *err)
{
    return file_save_text(path, text, 0600, FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS, err);
}

int setup_record_write(struct json_object *record, struct err *err)
{
    const int r = write_file(SETUP_RECORD_PATH,
                             json_object_to_json_string_ext(
                                 record, JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_NOSLASHESCAPE),
                             err);
    if (r < 0)
        return r;
    /* systemd gives the directory to reghad's user when the service starts. */
    (void)mkdir(PROCESS_STATE_DIR, 0700);
    return write_file(PROCESS_DRAFT_PATH, "", err);
}

int setup_record_save(const struct setup_choices *choices, struct err *err)
{
    CLEANUP(setup_record_free) struct json_object *record = json_object_new_object();

    if (!record)
        return err_set(err, ENOMEM, "out of memory");
    setup_record_update(record, choices);
    return setup_record_write(record, err);
}

void setup_record_remove(void)
{
    (void)unlink(PROCESS_DRAFT_PATH);
    (void)unlink(SETUP_RECORD_PATH);
}
