/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/host_fixture.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/macro.h"
#include "supervisord/distribution/registry_yaml.h"

static const struct {
    const char *interface;
    const char *address;
    uint8_t network[3];
} links[] = {{"eth0", "10.0.0.11", {10, 0, 0}},
             {"eth1", "10.1.0.11", {10, 1, 0}},
             {"eth0", "fd00::11", {0}}}; /* The last entry has an address but no network. */

static int find_address(void *owner, const struct address *address, char interface[IFNAMSIZ])
{
    const struct host_fixture *fixture = owner;
    char text[ADDRESS_TEXT_BYTES];

    for (size_t i = fixture->lacks_node_address ? 1 : 0; i < 3; i++) {
        if (strcmp(address_format_host(address, text), links[i].address) == 0) {
            snprintf(interface, IFNAMSIZ, "%s", links[i].interface);
            return 0;
        }
    }
    return -ENOENT;
}

static int find_prefix(void *owner, const struct address *address, char interface[IFNAMSIZ])
{
    (void)owner;
    for (size_t i = 0; i < 2; i++) {
        if (memcmp(address->bytes, links[i].network, 3) == 0) {
            snprintf(interface, IFNAMSIZ, "%s", links[i].interface);
            return 0;
        }
    }
    return -ENOENT;
}

/* eth1 also has an alternative name. */
static int find_interface(void *owner, const char *name, char ret_name[IFNAMSIZ])
{
    static const char *const names[][2] = {{"eth0", "eth0"}, {"eth1", "eth1"}, {"enp7s0", "eth1"}};

    (void)owner;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (strcmp(name, names[i][0]) != 0)
            continue;
        memset(ret_name, 0, IFNAMSIZ);
        memcpy(ret_name, names[i][1], strlen(names[i][1]));
        return 0;
    }
    return -ENODEV;
}

static int read_facts(struct host_fixture *fixture, const char *path,
                      struct registry_config_info *facts)
{
    const char *name = strrchr(path, '/');
    char golden_path[256];
    struct file file;
    struct err err;

    snprintf(golden_path, sizeof(golden_path), "%s%s", fixture->dir, name ? name : "/none");
    int result = file_read(golden_path, REGISTRY_YAML_BYTES_MAX, &file, &err);
    if (result == 0) {
        result = registry_yaml_parse(file.bytes, file.length_bytes, facts, &err);
        file_free(&file);
    }
    if (result < 0)
        snprintf(fixture->error, sizeof(fixture->error), "%s", err.text);
    return result;
}

static int find_facts(void *owner, const struct registry_params *params,
                      const struct registry_config_info **ret_facts)
{
    struct host_fixture *fixture = owner;
    struct registry_config_info *facts = &fixture->facts[fixture->fact_count++ % 4];

    if (fixture->facts_are_unknown)
        return -EAGAIN;
    const int result = read_facts(fixture, params->config_path, facts);
    if (result == 0)
        *ret_facts = facts;
    if (fixture->ca_file) {
        snprintf(facts->s3_url, sizeof(facts->s3_url), "https://10.0.0.50:9000");
        snprintf(facts->ca_file, sizeof(facts->ca_file), "%s", fixture->ca_file);
    }
    return result;
}

static const char *facts_error(void *owner, const char *path)
{
    const struct host_fixture *fixture = owner;

    (void)path;
    return fixture->error;
}

static int read_key(void *owner, const char *path, uint8_t key[32])
{
    const struct host_fixture *fixture = owner;

    (void)path;
    if (fixture->key_result == 0)
        memset(key, 0x5a, 32);
    return fixture->key_result;
}

static int read_password(void *owner, const char *path,
                         char password[VRRP_PARAMS_PASSWORD_BYTES + 1], struct err *err)
{
    (void)owner;
    if (strcmp(path, "/etc/regha/vrrp") != 0)
        return err_set(err, ENOENT, "%s cannot be read", path);
    memcpy(password, "of-file8", VRRP_PARAMS_PASSWORD_BYTES + 1);
    return 0;
}

static int find_file(void *owner, const char *path, struct err *err)
{
    (void)owner;
    return strncmp(path, "/lost/", 6) != 0 ? 0 : err_set(err, EACCES, "%s cannot be read", path);
}

/* The directory in the path selects the simulated result. */
static int inspect_file(void *owner, const char *user, const char *path, int64_t *ret_left_s)
{
    static const struct {
        const char *dir;
        int result;
        int64_t left_s;
    } rows[] = {{"/lost/", -EACCES, 0},
                {"/none/", -ENOENT, 0},
                {"/soon/", 0, 5 * 24 * 3600},
                {"/ended/", 0, -3 * 24 * 3600}};

    (void)owner;
    (void)user;
    *ret_left_s = INT64_MAX;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        if (strncmp(path, rows[i].dir, strlen(rows[i].dir)) != 0)
            continue;
        *ret_left_s = rows[i].left_s;
        return rows[i].result;
    }
    return 0;
}

static int find_user(void *owner, const char *name)
{
    (void)owner;
    if (strcmp(name, "toor") == 0)
        return -EPERM;
    return strcmp(name, "docker-registry") == 0 ? 0 : -ENOENT;
}

static int find_binary(void *owner, const char *path)
{
    (void)owner;
    if (strcmp(path, "/etc/regha/text") == 0)
        return -EACCES;
    return strcmp(path, "/usr/bin/docker-registry") == 0 || strcmp(path, "/root/told") == 0
               ? 0
               : -ENOENT;
}

static int find_release(void *owner, const char *path)
{
    const struct host_fixture *fixture = owner;

    (void)path;
    return fixture->release;
}

static bool may_run(void *owner, const char *user, const char *path)
{
    (void)owner;
    (void)user;
    return strncmp(path, "/root/", 6) != 0;
}

/* Returns the Linux defaults. */
static int find_sysctl(void *owner, const char *name)
{
    (void)owner;
    return strstr(name, "ip_unprivileged_port_start") ? 1024 : 0;
}

struct settings_host_ops host_fixture_settings(struct host_fixture *fixture)
{
    return (struct settings_host_ops){.owner = fixture,
                                      .find_interface_by_address = find_address,
                                      .find_interface_by_prefix = find_prefix,
                                      .resolve_interface_name = find_interface,
                                      .get_registry_info = find_facts,
                                      .get_registry_error = facts_error,
                                      .read_cluster_key = read_key,
                                      .read_password = read_password,
                                      .check_file_readable = find_file,
                                      .check_file_as_user = inspect_file,
                                      .check_non_root_user = find_user,
                                      .check_executable = find_binary,
                                      .detect_registry_version = find_release,
                                      .can_user_execute = may_run,
                                      .read_sysctl = find_sysctl};
}
