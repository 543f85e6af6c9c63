/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/plan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/confine.h"
#include "base/os/process.h"
#include "supervisord/setup/command.h"
#include "supervisord/setup/file.h"
#include "supervisord/setup/store.h"

#define REGISTRY_UNIT "docker-registry.service"
#define REGHAD_UNIT   "reghad.service"

static int validate_registry(const struct setup_machine *machine, const char *yaml, struct err *err)
{
    struct registry_info facts;

    if (!machine->given_files->contents[SETUP_PART_REGISTRY])
        return registry_yaml_read(yaml, strlen(yaml), &facts, err);
    /*
     * A config.yml from another node may depend on an environment file that is not on this machine
     * yet.
     */
    const int r = host_parse_registry_config(&machine->registry, yaml, &facts, NULL, err);
    return r < 0 && r != -EACCES ? r : 0;
}

/*
 * Returns true if setup would generate a file although the registry's environment variables
 * override its storage settings. A generated regha.conf would drop those variables, and a generated
 * config.yml would be overridden by them.
 */
static bool conflicts_with_environment(const struct setup_machine *machine,
                                       const struct setup_plan *plan)
{
    const bool writes_regha = plan->parts[SETUP_PART_REGHA].must_write &&
                              !machine->given_files->contents[SETUP_PART_REGHA];
    const bool writes_registry = plan->parts[SETUP_PART_REGISTRY].must_write &&
                                 !machine->given_files->contents[SETUP_PART_REGISTRY];

    return machine->has_storage_overrides && (writes_regha || writes_registry);
}

/* Validates regha.conf and config.yml with the code that reghad uses to read them. */
static int validate_files(const struct setup_machine *machine, const struct setup_plan *plan,
                          struct err *err)
{
    const char *const registry = plan->parts[SETUP_PART_REGISTRY].text;
    char *errors = NULL;
    size_t errors_bytes = 0;
    FILE *out = open_memstream(&errors, &errors_bytes);

    if (!out)
        return err_set(err, ENOMEM, "no memory");
    settings_validate_text(plan->parts[SETUP_PART_REGHA].text, &machine->host_ops, out);
    fclose(out);
    const int result = errors_bytes > 0
                           ? err_set(err, EINVAL, "reghad would refuse these answers: %.*s",
                                     (int)strcspn(errors, "\n"), errors)
                           : validate_registry(machine, registry, err);
    free(errors);
    return result;
}

static void plan_file(struct setup_plan *plan, enum setup_part part, const char *text,
                      bool is_up_to_date)
{
    const bool exists = setup_parts_exists(part);

    plan->parts[part] = (struct setup_plan_part){
        .text = text, .must_write = !is_up_to_date, .replaces_existing = !is_up_to_date && exists};
}

/*
 * Decides which files to write. A file that the user supplied is written as is; the others are
 * generated from the setup values.
 */
static void plan_files(const struct setup_machine *machine, const struct setup_answers *answers,
                       struct setup_plan *plan)
{
    struct strbuf registry =
        strbuf_from_buffer(plan->registry_config, sizeof(plan->registry_config));
    struct strbuf regha = strbuf_from_buffer(plan->regha_config, sizeof(plan->regha_config));

    setup_config_format_registry(answers, &registry);
    setup_config_format_regha(answers, &regha);
    /* An existing file with equivalent or additional settings is left alone. */
    plan_file(plan, SETUP_PART_REGISTRY, plan->registry_config,
              setup_answers_have_same_registry(answers, &machine->configured_values));
    plan_file(plan, SETUP_PART_REGHA, plan->regha_config,
              setup_answers_have_same_cluster(answers, &machine->configured_values));
    for (enum setup_part part = 0; part < SETUP_PART_COUNT; part++) {
        const char *const given_text = machine->given_files->contents[part];
        if (given_text)
            plan_file(plan, part, given_text, setup_parts_has_content(part, given_text));
    }
}

void setup_plan_choose_reghad_action(struct setup_plan *plan, bool is_reghad_active, bool is_join)
{
    const bool has_registry_changes = plan->parts[SETUP_PART_REGISTRY].must_write ||
                                      plan->parts[SETUP_PART_CERTIFICATE].must_write ||
                                      plan->parts[SETUP_PART_PRIVATE_KEY].must_write;

    plan->reghad_action = NULL;
    if (!is_reghad_active)
        plan->reghad_action = setup_command_has_systemd() ? "enable --now" : NULL;
    /* reghad reads the cluster key only at startup. Restarting reghad causes no failover. */
    else if (plan->create_cluster_key || plan->parts[SETUP_PART_CLUSTER_KEY].must_write)
        plan->reghad_action = "restart";
    else if (has_registry_changes || plan->parts[SETUP_PART_REGHA].must_write)
        plan->reghad_action = "reload";
    plan->publish_config = is_reghad_active && has_registry_changes && !is_join;
}

int setup_plan_make(const struct setup_machine *machine, const struct setup_answers *answers,
                    bool has_bucket, struct setup_plan *ret_plan, struct err *err)
{
    const bool is_reghad_active = setup_command_query_unit("is-active", REGHAD_UNIT);

    plan_files(machine, answers, ret_plan);
    ret_plan->create_bucket = !has_bucket;
    ret_plan->create_cluster_key =
        !setup_parts_exists(SETUP_PART_CLUSTER_KEY) && !machine->given_files->is_join;
    ret_plan->disable_registry = setup_command_query_unit("is-enabled", REGISTRY_UNIT) ||
                                 setup_command_query_unit("is-active", REGISTRY_UNIT);
    ret_plan->push_image = ret_plan->create_bucket || !is_reghad_active;
    setup_plan_choose_reghad_action(ret_plan, is_reghad_active, machine->given_files->is_join);
    if (conflicts_with_environment(machine, ret_plan))
        return err_set(err, ENOTSUP,
                       "the registry gets storage settings from environment or environment_file in "
                       "regha.conf, which setup does not write: edit the files by hand");
    return validate_files(machine, ret_plan, err);
}

static size_t list_parts(const struct setup_plan *plan, FILE *out)
{
    static const char *const descriptions[SETUP_PART_COUNT] = {
        [SETUP_PART_CERTIFICATE] = "the registry's certificate",
        [SETUP_PART_PRIVATE_KEY] = "its private key",
        [SETUP_PART_REGISTRY] = "the registry's configuration, with MinIO's secret",
        [SETUP_PART_REGHA] = "the nodes and the address",
        [SETUP_PART_CLUSTER_KEY] = "the secret that the nodes share",
    };
    size_t count = 0;

    for (enum setup_part part = 0; part < SETUP_PART_COUNT; part++) {
        const struct setup_plan_part *entry = &plan->parts[part];
        if (!entry->must_write)
            continue;
        count++;
        fprintf(out, "  %s %s, %s%s\n", entry->replaces_existing ? "replace" : "write",
                setup_parts_path(part), descriptions[part],
                entry->replaces_existing ? "; a copy of what is there now stays beside it" : "");
    }
    return count;
}

size_t setup_plan_list(const struct setup_plan *plan, const struct setup_machine *machine,
                       const struct setup_answers *answers, FILE *out)
{
    const bool write_registry = plan->parts[SETUP_PART_REGISTRY].must_write;

    if (plan->create_bucket)
        fprintf(out, "  make the bucket %s in MinIO at %s\n", answers->bucket, answers->endpoint);
    if (plan->create_bucket || write_registry)
        fprintf(out, "  write a small object to the bucket %s, and remove it again, as a test\n",
                answers->bucket);
    if (plan->create_cluster_key)
        fprintf(out, "  make " SETUP_CONFIG_CLUSTER_KEY_PATH ", the secret that the nodes share\n");
    const size_t files = list_parts(plan, out);
    if (write_registry && machine->has_local_images)
        fprintf(out,
                "    images that are in a folder of this machine are not served from then on\n");
    if (plan->disable_registry)
        fprintf(out, "  systemctl disable --now " REGISTRY_UNIT
                     ": regha starts the registry from now on\n");
    if (plan->reghad_action)
        fprintf(out, "  systemctl %s " REGHAD_UNIT "\n", plan->reghad_action);
    if (plan->publish_config)
        fprintf(
            out,
            "  reghactl bundle publish: the nodes agree on the registry's configuration, and it "
            "is restarted, once\n");
    if (plan->push_image)
        fprintf(out, "  push regha/any:latest, an empty image for regha's probe, where it is "
                     "missing\n");
    return files + plan->create_bucket + plan->create_cluster_key + plan->disable_registry +
           (plan->reghad_action != NULL) + plan->publish_config;
}

/*
 * Returns the path, owner and mode for a file. The registry's files are readable by its group, and
 * the cluster key is owned by reghad's user.
 */
static struct setup_file describe_file(enum setup_part part, const char *text)
{
    struct setup_file file = {.path = setup_parts_path(part),
                              .text = text,
                              .mode = part == SETUP_PART_REGHA ? 0644 : 0600,
                              .owner = geteuid(),
                              .group = getegid()};
    struct err unused;
    uid_t uid;
    gid_t gid;

    if (part == SETUP_PART_CLUSTER_KEY) {
        (void)confine_lookup_user(PROCESS_REGHAD_USER, &file.owner, &file.group, &unused);
    } else if (part != SETUP_PART_REGHA &&
               (confine_lookup_user("docker-registry", &uid, &gid, &unused) == 0 ||
                confine_lookup_user("registry", &uid, &gid, &unused) == 0)) {
        file.group = gid;
        file.mode = 0640;
    }
    return file;
}

static int write_file(const struct setup_file *file, FILE *out, struct err *err)
{
    char backup_path[PATH_MAX];
    const int r = setup_file_write(file, backup_path, err);

    if (r < 0)
        return r;
    fprintf(out, "  wrote %s\n", file->path);
    if (backup_path[0] != '\0')
        fprintf(out, "    the former one is kept as %s\n", backup_path);
    return 0;
}

static int apply_storage_changes(const struct setup_plan *plan, const struct setup_answers *answers,
                                 FILE *out, struct err *err)
{
    int result = plan->create_bucket ? setup_store_make_bucket(answers, err) : 0;

    if (result < 0 || !(plan->create_bucket || plan->parts[SETUP_PART_REGISTRY].must_write))
        return result;
    result = setup_store_test_write(answers, err);
    if (result == 0)
        fprintf(out, "  MinIO keeps and removes what is written to the bucket %s\n",
                answers->bucket);
    return result;
}

static int apply_file_changes(const struct setup_plan *plan, FILE *out, struct err *err)
{
    int result = 0;

    for (enum setup_part part = 0; result == 0 && part < SETUP_PART_COUNT; part++) {
        const struct setup_file file = describe_file(part, plan->parts[part].text);
        if (plan->parts[part].must_write)
            result = write_file(&file, out, err);
    }
    if (result == 0 && plan->create_cluster_key)
        result = setup_command_run_reghactl("key create " SETUP_CONFIG_CLUSTER_KEY_PATH, err);
    if (result == 0 && plan->create_cluster_key)
        fprintf(out, "  made " SETUP_CONFIG_CLUSTER_KEY_PATH "\n");
    return result;
}

int setup_plan_apply(const struct setup_plan *plan, const struct setup_answers *answers, FILE *out,
                     struct err *err)
{
    int result = apply_storage_changes(plan, answers, out, err);

    if (result == 0)
        result = apply_file_changes(plan, out, err);
    if (result == 0 && plan->disable_registry)
        result = setup_command_run_systemctl("disable --now", REGISTRY_UNIT, err);
    if (result == 0 && plan->reghad_action)
        result = setup_command_run_systemctl(plan->reghad_action, REGHAD_UNIT, err);
    if (result == 0 && plan->publish_config)
        result = setup_command_run_reghactl("bundle publish", err);
    return result;
}
