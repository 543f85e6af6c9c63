/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/record.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"

#define RECORD_PATH      SETUP_ADOPT_RECORD_PATH
#define LOCK_PATH        "/run/regha-adopt.lock"
#define FIRST_VERSION    1
#define RECORD_VERSION   2
#define RECORD_BYTES_MAX (256 * 1024 * 1024) /* It can list every image of the old registry. */

struct text_field {
    const char *key;
    size_t offset, size_bytes;
};

#define MEMBER(type, name) offsetof(struct type, name), sizeof(((struct type *)NULL)->name)

static const struct text_field record_fields[] = {
    {"source", MEMBER(setup_adopt_record, source_name)},
    {"description", MEMBER(setup_adopt_record, description)},
    {"public_name", MEMBER(setup_adopt_record, public_name)},
    {"users_path", MEMBER(setup_adopt_record, users_path)},
    {"users_digest", MEMBER(setup_adopt_record, users_digest)},
    {"access_digest", MEMBER(setup_adopt_record, access_digest)},
    {"manual_steps", MEMBER(setup_adopt_record, stop.manual_steps)},
    {.key = NULL},
};

/* Release 0.5.0 lacks these, and ignores them. */
static const struct text_field unfinished_fields[] = {
    {"sample_image", MEMBER(setup_adopt_record, sample_image)},
    {.key = NULL},
};

static const struct text_field action_fields[] = {
    {"name", MEMBER(setup_stop_action, name)},
    {"engine", MEMBER(setup_stop_action, engine)},
    {"restart_policy", MEMBER(setup_stop_action, restart_policy)},
    {.key = NULL},
};

static const struct text_field version_2_fields[] = {
    {"proxy_url", MEMBER(setup_adopt_record, proxy.url)},
    {"proxy_code", MEMBER(setup_adopt_record, proxy.code)},
    {"allow_from", MEMBER(setup_adopt_record, allow_from)},
    {"target", MEMBER(setup_adopt_record, target.text)},
    {"compose_project", MEMBER(setup_adopt_record, compose.project)},
    {"compose_service", MEMBER(setup_adopt_record, compose.service)},
    {"compose_container", MEMBER(setup_adopt_record, compose.container)},
    {"compose_unit", MEMBER(setup_adopt_record, compose.unit)},
    {"compose_program", MEMBER(setup_adopt_record, compose.program)},
    {"compose_directory", MEMBER(setup_adopt_record, compose.directory)},
    {"compose_files", MEMBER(setup_adopt_record, compose.files)},
    {"compose_env_files", MEMBER(setup_adopt_record, compose.env_files)},
    {"compose_path", MEMBER(setup_adopt_record, compose.path)},
    {"compose_change", MEMBER(setup_adopt_record, compose.change)},
    {"compose_address", MEMBER(setup_adopt_record, compose.address)},
    {"compose_unnamed_volume", MEMBER(setup_adopt_record, compose.unnamed_volume)},
    {"compose_dependents", MEMBER(setup_adopt_record, compose.dependents)},
    {.key = NULL},
};

static const struct {
    const char *key;
    size_t offset;
} flag_fields[] = {
    {"is_process", offsetof(struct setup_adopt_record, is_process)},
    {"stays_readonly", offsetof(struct setup_adopt_record, stays_readonly)},
    {"has_private_port", offsetof(struct setup_adopt_record, has_private_port)},
    {"has_staged_networks", offsetof(struct setup_adopt_record, has_staged_networks)},
    {"networks_is_set", offsetof(struct setup_adopt_record, networks.is_set)},
    {"proxy_is_local", offsetof(struct setup_adopt_record, proxy.is_local)},
    {"proxy_has_login", offsetof(struct setup_adopt_record, proxy.has_login)},
    {"proxy_has_tls_backend", offsetof(struct setup_adopt_record, proxy.has_tls_backend)},
};

static void put_object(struct json_object **object)
{
    json_object_put(*object);
    *object = NULL;
}

/* Writing. */

static void encode_texts(struct json_object *object, const struct text_field *fields,
                         const void *owner)
{
    for (const struct text_field *field = fields; field->key; field++)
        json_object_object_add(object, field->key,
                               json_object_new_string((const char *)owner + field->offset));
}

static struct json_object *encode_actions(const struct setup_stop *stop)
{
    struct json_object *list = json_object_new_array();

    for (size_t i = 0; list && i < stop->action_count; i++) {
        struct json_object *action = json_object_new_object();

        if (action) {
            json_object_object_add(action, "kind", json_object_new_int((int)stop->actions[i].kind));
            encode_texts(action, action_fields, &stop->actions[i]);
        }
        json_object_array_add(list, action);
    }
    return list;
}

/* An earlier release must refuse a record of which it would follow only a part. */
static int choose_version(const struct setup_adopt_record *record)
{
    const bool changes_networks = record->phase != SETUP_ADOPT_PHASE_FINISHED &&
                                  (record->has_private_port || record->networks.is_set);

    return changes_networks || record->proxy.url[0] != '\0' || record->compose.project[0] != '\0'
               ? RECORD_VERSION
               : FIRST_VERSION;
}

static void encode_version_2(struct json_object *root, const struct setup_adopt_record *record)
{
    char text[ALLOWED_NETWORKS_TEXT_BYTES];

    encode_texts(root, version_2_fields, record);
    json_object_object_add(
        root, "networks", json_object_new_string(allowed_networks_format(&record->networks, text)));
    json_object_object_add(root, "compose_relay", json_object_new_int((int)record->compose.relay));
    json_object_object_add(root, "compose_file", json_object_new_int((int)record->compose.file));
    json_object_object_add(root, "compose_driver",
                           json_object_new_int((int)record->compose.driver));
}

int setup_adopt_record_save(const struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(put_object) struct json_object *root = json_object_new_object();

    if (!root)
        return err_set(err, ENOMEM, "out of memory");
    json_object_object_add(root, "version", json_object_new_int(choose_version(record)));
    json_object_object_add(root, "phase", json_object_new_int((int)record->phase));
    encode_texts(root, record_fields, record);
    for (size_t i = 0; i < ARRAY_SIZE(flag_fields); i++) {
        const bool *flag = (const bool *)((const char *)record + flag_fields[i].offset);

        json_object_object_add(root, flag_fields[i].key, json_object_new_boolean(*flag));
    }
    if (choose_version(record) == RECORD_VERSION)
        encode_version_2(root, record);
    json_object_object_add(root, "dropped_rules", json_object_get(record->dropped_rules));
    json_object_object_add(root, "tag_count", json_object_new_int64((int64_t)record->tag_count));
    json_object_object_add(root, "other_container_count",
                           json_object_new_int((int)record->other_container_count));
    json_object_object_add(root, "stop_actions", encode_actions(&record->stop));
    json_object_object_add(root, "skipped_images", json_object_get(record->skipped_images));
    if (record->phase != SETUP_ADOPT_PHASE_FINISHED) {
        json_object_object_add(root, "storage", json_object_get(record->storage));
        encode_texts(root, unfinished_fields, record);
    }

    const char *text = json_object_to_json_string_ext(root, JSON_C_TO_STRING_PRETTY |
                                                                JSON_C_TO_STRING_NOSLASHESCAPE);
    return text ? file_save_text(RECORD_PATH, text, 0600,
                                 FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS, err)
                : err_set(err, ENOMEM, "out of memory");
}

int setup_adopt_record_enter(struct setup_adopt_record *record, enum setup_adopt_phase phase,
                             struct err *err)
{
    record->phase = phase;
    return setup_adopt_record_save(record, err);
}

/* Reading. */

/* Returns NULL unless the member has this type. */
static struct json_object *get(struct json_object *object, const char *key, enum json_type type)
{
    struct json_object *member = json_object_object_get(object, key);

    return json_object_is_type(member, type) ? member : NULL;
}

static bool decode_texts(struct json_object *object, const struct text_field *fields, void *owner)
{
    for (const struct text_field *field = fields; field->key; field++) {
        const char *text = json_object_get_string(get(object, field->key, json_type_string));

        if (!text ||
            strbuf_format_exact((char *)owner + field->offset, field->size_bytes, "%s", text) < 0)
            return false;
    }
    return true;
}

/* Returns -1 unless the member is a number below `count`. */
static int decode_enum(struct json_object *object, const char *key, int count)
{
    struct json_object *member = get(object, key, json_type_int);
    const int value = member ? json_object_get_int(member) : -1;

    return value >= 0 && value < count ? value : -1;
}

static bool decode_actions(struct json_object *list, struct setup_stop *stop)
{
    if (!list || json_object_array_length(list) > SETUP_STOP_ACTIONS_MAX)
        return false;
    stop->action_count = json_object_array_length(list);
    for (size_t i = 0; i < stop->action_count; i++) {
        struct json_object *action = json_object_array_get_idx(list, i);
        const int kind = decode_enum(action, "kind", SETUP_STOP_KIND_COUNT);

        if (kind < 0 || !decode_texts(action, action_fields, &stop->actions[i]))
            return false;
        stop->actions[i].kind = (enum setup_stop_kind)kind;
    }
    return true;
}

static bool decode_version_2(struct json_object *root, struct setup_adopt_record *record)
{
    const char *networks = json_object_get_string(get(root, "networks", json_type_string));
    const int relay = decode_enum(root, "compose_relay", SETUP_COMPOSE_RELAY_COUNT);
    const int file = decode_enum(root, "compose_file", SETUP_COMPOSE_FILE_COUNT);
    const int driver = decode_enum(root, "compose_driver", SETUP_COMPOSE_DRIVER_COUNT);
    struct err ignored_err;

    if (!networks || relay < 0 || file < 0 || driver < 0 ||
        !decode_texts(root, version_2_fields, record))
        return false;
    record->compose.relay = (enum setup_compose_relay)relay;
    record->compose.file = (enum setup_compose_file)file;
    record->compose.driver = (enum setup_compose_driver)driver;
    return networks[0] == '\0' ||
           allowed_networks_parse(networks, &record->networks, &ignored_err) >= 0;
}

int setup_adopt_record_load(struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int r = file_read(RECORD_PATH, RECORD_BYTES_MAX, &file, err);

    if (r < 0)
        return err_set(err, -r, RECORD_PATH " %s", err->text);
    CLEANUP(put_object) struct json_object *root = json_tokener_parse(file.bytes);
    const int phase = decode_enum(root, "phase", SETUP_ADOPT_PHASE_COUNT);
    const int version = decode_enum(root, "version", RECORD_VERSION + 1);
    if (version < FIRST_VERSION || phase < 0 ||
        (version == RECORD_VERSION && !decode_version_2(root, record)) ||
        !decode_texts(root, record_fields, record) ||
        !decode_actions(get(root, "stop_actions", json_type_array), &record->stop))
        return err_set(err, EBADMSG, RECORD_PATH " is damaged, or from a later release");
    record->phase = (enum setup_adopt_phase)phase;
    (void)decode_texts(root, unfinished_fields, record);
    for (size_t i = 0; i < ARRAY_SIZE(flag_fields); i++)
        *(bool *)((char *)record + flag_fields[i].offset) =
            json_object_get_boolean(get(root, flag_fields[i].key, json_type_boolean));
    record->dropped_rules = json_object_get(get(root, "dropped_rules", json_type_object));
    record->tag_count = (uint64_t)json_object_get_int64(get(root, "tag_count", json_type_int));
    record->other_container_count =
        (size_t)json_object_get_int(get(root, "other_container_count", json_type_int));
    record->storage = json_object_get(get(root, "storage", json_type_object));
    record->skipped_images = json_object_get(get(root, "skipped_images", json_type_object));
    return 0;
}

void setup_adopt_record_fini(struct setup_adopt_record *record)
{
    put_object(&record->storage);
    put_object(&record->skipped_images);
    put_object(&record->dropped_rules);
}

void setup_adopt_record_remove(void)
{
    (void)unlink(RECORD_PATH);
}

/* The source. */

static struct json_object *encode_storage(const struct setup_source_storage *storage)
{
    const struct registry_config_source *config = &storage->config;
    struct json_object *object = json_object_new_object();

    if (!object)
        return NULL;
    json_object_object_add(object, "directory", json_object_new_string(storage->directory));
    if (storage->directory[0] != '\0')
        return object;
    struct json_object *variables = json_object_new_array();
    for (const char *const *variable = config->environment; variables && variable && *variable;
         variable++)
        json_object_array_add(variables, json_object_new_string(*variable));
    json_object_object_add(object, "environment", variables);
    json_object_object_add(object, "config", json_object_new_string(config->yaml));
    json_object_object_add(object, "major_version", json_object_new_int(config->major_version));
    return object;
}

int setup_adopt_record_set_source(struct setup_adopt_record *record,
                                  const struct setup_source *source, struct err *err)
{
    if (strbuf_format_exact(record->source_name, sizeof(record->source_name), "%s", source->name) <
        0)
        return err_set(err, ENAMETOOLONG, "the name %s is too long", source->name);
    strbuf_format_message(record->description, sizeof(record->description), "%s",
                          source->description);
    record->is_process = source->process != NULL;
    record->other_container_count = source->other_container_count;
    put_object(&record->storage);
    record->storage = encode_storage(&source->storage);
    return record->storage ? 0 : err_set(err, ENOMEM, "out of memory");
}

int setup_adopt_record_locate_storage(const struct setup_adopt_record *record,
                                      struct backup_location *ret_location, struct err *err)
{
    struct json_object *variables = get(record->storage, "environment", json_type_array);
    const size_t count = variables ? json_object_array_length(variables) : 0;
    const char *yaml = json_object_get_string(get(record->storage, "config", json_type_string));
    const char *directory =
        json_object_get_string(get(record->storage, "directory", json_type_string));

    if (!directory)
        return err_set(err, EBADMSG, RECORD_PATH " does not name the old storage");
    const char **environment = calloc(count + 1, sizeof(*environment));
    if (!environment)
        return err_set(err, ENOMEM, "out of memory");
    for (size_t i = 0; i < count; i++)
        environment[i] = json_object_get_string(json_object_array_get_idx(variables, i));
    const struct setup_source_storage storage = {
        directory,
        {yaml, yaml ? strlen(yaml) : 0, environment,
         json_object_get_int(get(record->storage, "major_version", json_type_int))}};
    const int r = setup_source_locate_storage(&storage, ret_location, err);
    free(environment);
    return r;
}

void setup_adopt_record_set_target(struct setup_adopt_record *record, const char *vip,
                                   uint16_t port)
{
    char host[ADDRESS_TEXT_BYTES];

    snprintf(host, sizeof(host), "%.*s", (int)strcspn(vip, "/"), vip);
    record->target = url_format_authority(host, port);
}

int setup_adopt_record_is_source_running(const struct setup_adopt_record *record, struct err *err)
{
    return record->is_process
               ? setup_source_is_running(record->source_name, record->other_container_count, err)
               : 0;
}

/* What the operator has given up. */

static int add_key(struct json_object **set, const char *key, struct err *err)
{
    if (!*set)
        *set = json_object_new_object();
    if (!*set || json_object_object_add(*set, key, NULL) < 0)
        return err_set(err, ENOMEM, "out of memory");
    return 0;
}

bool setup_adopt_record_is_skipped(const struct setup_adopt_record *record, const char *image)
{
    return json_object_object_get_ex(record->skipped_images, image, NULL);
}

int setup_adopt_record_skip(struct setup_adopt_record *record, const char *image, struct err *err)
{
    return add_key(&record->skipped_images, image, err);
}

bool setup_adopt_record_is_dropped(const struct setup_adopt_record *record, const char *rule)
{
    return json_object_object_get_ex(record->dropped_rules, rule, NULL);
}

int setup_adopt_record_drop(struct setup_adopt_record *record, const char *rule, struct err *err)
{
    return add_key(&record->dropped_rules, rule, err);
}

int setup_adopt_record_lock(struct err *err)
{
    CLEANUP(cleanup_close)
    int fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        return cleanup_take_fd(&fd);
    if (errno == EWOULDBLOCK)
        return err_set(err, EBUSY,
                       "another adopt command is running, or is starting the old registry again");
    return err_set_from_errno(err, "cannot lock " LOCK_PATH);
}
