/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a registry with allowed_networks and its proxy may serve. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/bundle/agreement.h"
#include "supervisord/core/filter/link.h"
#include "supervisord/core/filter/record.h"
#include "supervisord/settings/proxy_gate.h"
#include "tests/supervisord/replace.h"

static struct core core;
static struct world_registry registry;
static struct agreement agreement;
static uint32_t sent_serial;
static bool is_gate_open;

REPLACE(filter_record_load);
bool __wrap_filter_record_load(struct net_filter_list *ret_list)
{
    ret_list->count = 0;
    return false;
}

REPLACE(filter_record_save);
int __wrap_filter_record_save(const struct net_filter_list *list)
{
    (void)list;
    return 0;
}

REPLACE(proxy_gate_set_filtered);
void __wrap_proxy_gate_set_filtered(bool is_filtered)
{
    is_gate_open = is_filtered;
}

REPLACE(channel_client_is_ready);
bool __wrap_channel_client_is_ready(const struct channel_client *client)
{
    (void)client;
    return true;
}

REPLACE(channel_client_send_desired_state_with_fd);
int __wrap_channel_client_send_desired_state_with_fd(struct channel_client *client,
                                                     const struct wire_layout *layout,
                                                     const void *value, int fd)
{
    (void)client;
    (void)fd;
    if (layout == &net_message_filter_update)
        sent_serial = ((const struct net_filter_update *)value)->serial;
    return 0;
}

REPLACE(channel_client_commit_desired_states);
int __wrap_channel_client_commit_desired_states(struct channel_client *client, bool is_complete)
{
    (void)client;
    (void)is_complete;
    return 0;
}

REPLACE(registry_cache_parse_bundle);
int __wrap_registry_cache_parse_bundle(const uint8_t *bytes, size_t length_bytes,
                                       struct registry_config_info *ret_info, struct err *err)
{
    (void)bytes;
    (void)length_bytes;
    (void)err;
    *ret_info = (struct registry_config_info){.listen_address = ":5000"};
    return 0;
}

static int set_up(void **unused)
{
    static struct world_registry *registries[] = {&registry};
    static struct settings settings = {
        .self_index = SETTINGS_NO_NODE, .registry_count = 1, .registries = &registry.settings};
    struct err err;

    (void)unused;
    agreement.local_bundle = bundle_buffer_new("files", strlen("files"));
    registry = (struct world_registry){.bundle_consensus = &agreement};
    registry.settings.allowed_networks.is_set = registry.settings.has_node_proxy = true;
    memcpy(registry.status.local_config_digest, agreement.local_bundle->digest, DIGEST_TEXT_BYTES);
    memcpy(registry.status.running_config_digest, agreement.local_bundle->digest,
           DIGEST_TEXT_BYTES);
    core.world.settings = &settings;
    core.world.registries = registries;
    core.world.registry_count = 1;
    return filter_link_new(&core, &err);
}

static int tear_down(void **unused)
{
    (void)unused;
    filter_link_free(&core);
    bundle_buffer_unref(agreement.local_bundle);
    return 0;
}

static void reconcile_at(int64_t time_s)
{
    filter_link_reconcile(&core, (struct monotime){time_s * NS_PER_S});
}

static void reply_at(int64_t time_s, bool is_installed)
{
    const struct net_filter_status status = {sent_serial, is_installed};

    filter_link_handle_status(&core, &(struct channel_message){.value = &status, .fd = -1});
    reconcile_at(time_s);
}

static void unreadable_files_do_not_stop_the_registry(void **unused)
{
    (void)unused;
    registry.status.local_config_digest[0] = '\0';
    snprintf(registry.status.config_read_error, sizeof(registry.status.config_read_error),
             "denied");
    reconcile_at(1);
    reply_at(10, true);
    assert_false(filter_link_has_failed(&core.world) || filter_link_is_pending(&core.world));
}

static void only_lasting_rejection_stops_the_registry(void **unused)
{
    (void)unused;
    reconcile_at(1);
    reply_at(1, true);
    reply_at(10, false);
    assert_false(filter_link_has_failed(&core.world));
    reply_at(15, false);
    assert_true(filter_link_has_failed(&core.world));
}

static void confirmation_of_a_removed_list_does_not_count(void **unused)
{
    (void)unused;
    is_gate_open = true;
    reconcile_at(1);
    assert_false(is_gate_open);
    reply_at(1, true);
    assert_true(is_gate_open);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(unreadable_files_do_not_stop_the_registry, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(only_lasting_rejection_stops_the_registry, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(confirmation_of_a_removed_list_does_not_count, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
