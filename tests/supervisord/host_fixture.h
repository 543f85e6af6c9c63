/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_fixture - a simulated host for settings tests that behaves the same on every machine.
 *
 * The host is node 10.0.0.11, with eth0 10.0.0.11/24 and eth1 10.1.0.11/24. The registry
 * configuration /etc/docker/registry/NAME.yml is read from tests/golden/settings/NAME.yml.
 */
#ifndef TESTS_SUPERVISORD_HOST_FIXTURE_H
#define TESTS_SUPERVISORD_HOST_FIXTURE_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"

struct host_fixture {
    bool lacks_node_address; /* The host has no address in 10.0.0.0/24. */
    bool facts_are_unknown;  /* The launcher has not sent the registry facts yet. */
    int key_result;          /* Result of reading the cluster key: 0 or a negative errno. */
    int release;             /* Release of every registry binary; 0 means unknown. */
    const char *dir;         /* Directory of the YAML files. */
    const char *ca_file;     /* not NULL: the store has TLS, and the registry trusts this file */
    size_t fact_count;
    struct registry_config_info facts[4];
    char error[ERR_TEXT_BYTES];
};

struct settings_host_ops host_fixture_settings(struct host_fixture *fixture);

#endif
