/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/macro.h"
#include "supervisord/import/import_judge.h"
#include "supervisord/import/import_translate.h"
#include "supervisord/import/import_word.h"
#include "vrrp/params.h"

/* The virtual addresses of an instance. */

/* The options behind an address: their number of values, and why they are not carried. */
static const struct option {
    const char *name;
    size_t values;
    enum import_note_kind kind;
    const char *why;
} options[] = {
    {"brd", 1, IMPORT_NOTE_LEFT_OUT, "brd: a virtual address needs no broadcast address"},
    {"broadcast", 1, IMPORT_NOTE_LEFT_OUT, "brd: a virtual address needs no broadcast address"},
    {"label", 1, IMPORT_NOTE_LEFT_OUT,
     "label: there are none, \"reghactl show vips\" names the addresses"},
    {"scope", 1, IMPORT_NOTE_LEFT_OUT, "scope: always global"},
    {"peer", 1, IMPORT_NOTE_BY_HAND, "peer: no point-to-point addresses"},
    {"home", 0, IMPORT_NOTE_LEFT_OUT, "home: not set"},
    {"-nodad", 0, IMPORT_NOTE_LEFT_OUT, "-nodad: virtual addresses never wait for DAD"},
    {"mngtmpaddr", 0, IMPORT_NOTE_LEFT_OUT, "mngtmpaddr: not set"},
    {"noprefixroute", 0, IMPORT_NOTE_LEFT_OUT, "noprefixroute: /32 and /128 make no route"},
    {"autojoin", 0, IMPORT_NOTE_LEFT_OUT, "autojoin: not set"},
    {"no_track", 0, IMPORT_NOTE_LEFT_OUT, "no_track: an address that is taken away is put back"},
    {"preferred_lft", 1, IMPORT_NOTE_LEFT_OUT, "preferred_lft: set by itself"},
    {"use_vmac", 0, IMPORT_NOTE_LEFT_OUT, "use_vmac: see virtual_mac"},
    {"track_group", 1, IMPORT_NOTE_LEFT_OUT, "track_group: no such groups"},
};

static const struct option *find_option(const char *word)
{
    for (size_t at = 0; at < ARRAY_SIZE(options); at++)
        if (strcmp(options[at].name, word) == 0)
            return &options[at];
    return NULL;
}

/* regha keeps all addresses of a virtual router on its one interface. */
static void judge_interface(struct import_source *source, const struct import_node *line,
                            const struct import_router *router, const char *interface)
{
    const char *const quoted = import_model_quote(source->arena, interface);
    const char *const own = router->values[IMPORT_KEY_INTERFACE].text;

    if (own == NULL || strcmp(own, quoted) != 0)
        import_rule_note(source, IMPORT_NOTE_BY_HAND, line,
                         "dev: addresses are on the interface of the adverts; on another one they "
                         "need a virtual router of their own, in the same group");
}

static void judge_options(struct import_source *source, const struct import_node *line, size_t at,
                          const struct import_router *router)
{
    while (at < line->word_count) {
        const char *const word = line->words[at++];
        const struct option *const option = find_option(word);
        if (option != NULL) {
            import_rule_note(source, option->kind, line, option->why);
            at += option->values;
        } else if (strcmp(word, "dev") == 0 && at < line->word_count) {
            judge_interface(source, line, router, line->words[at++]);
        } else {
            import_rule_note(source, IMPORT_NOTE_LEFT_OUT, line, "what follows the address");
            return;
        }
    }
}

/* keepalived takes an address whose prefix is none, and gives it the longest. */
static bool read_address(struct import_source *source, const struct import_node *line,
                         struct address *ret_address)
{
    const char *const word = line->words[0];
    const char *const host =
        import_model_format(source->arena, "%.*s", (int)strcspn(word, "/"), word);

    if (address_parse(word, ret_address) == 0)
        return true;
    if (host == NULL || address_parse(host, ret_address) < 0) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, line, "is no address, and is left out");
        return false;
    }
    import_rule_note(source, IMPORT_NOTE_CHANGED, line,
                     "without its prefix, which is a number up to 32, or 128 of IPv6: keepalived "
                     "does without it, too");
    return true;
}

static void take_line(struct import_source *source, const struct import_node *line,
                      struct import_router *router)
{
    char text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (!read_address(source, line, &address))
        return;
    /* The family of the election is that of virtual_ipaddress, not that of the excluded ones. */
    const bool is_excluded = strcmp(line->parent->words[0], "virtual_ipaddress") != 0;
    if (!is_excluded && router->family == 0)
        router->family = address.family;
    if (!is_excluded && router->family != address.family) {
        import_rule_note(source, IMPORT_NOTE_BY_HAND, line,
                         "left out, as by keepalived: an instance has the family of its first "
                         "address; add it to the addresses once no keepalived is left");
        return;
    }
    struct import_list *const list = is_excluded ? &router->excluded : &router->addresses;
    router->has_ipv6 = router->has_ipv6 || (!is_excluded && address.family == AF_INET6);
    const char *const written = address_format(&address, text);
    if (!import_model_append(source->arena, list, import_model_quote(source->arena, written),
                             line->place))
        import_rule_note(source, IMPORT_NOTE_BY_HAND, line,
                         "is there already: keepalived names it twice, and drops adverts that do "
                         "not; take it out of every keepalived.conf before you migrate");
    judge_options(source, line, 1, router);
}

static void import_address_take(struct import_source *source, const struct import_node *node,
                                void *target)
{
    for (const struct import_node *line = node->first; line != NULL; line = line->next)
        take_line(source, line, target);
}

/* The vrrp_instance block. */

#define PASSWORD_MOST         8 /* RFC 2338 section 5.3.10 */
#define REPEAT_MOST           20
#define INTERVAL_LEAST_US     10000
#define INTERVAL_MOST_US      255000000
#define PREEMPT_DELAY_MOST_US 1000000000
#define VRID_MOST             255
#define ROUTERS_MOST          255
#define PRIORITY_OWNER        255
#define PRIORITY_DEFAULT      100

static void take_vrid(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_router *const router = target;
    int64_t vrid;

    if (!import_rule_number(source, node, &vrid))
        return;
    if (vrid < 1 || vrid > VRID_MOST)
        import_rule_note(source, IMPORT_NOTE_BROKEN, node, "must be 1 to 255");
    else
        import_model_set(&router->vrid, import_model_number(source->arena, vrid), node->place);
}

/* The degraded band is below, and the owner above what may be configured. */
static void take_priority(struct import_source *source, const struct import_node *node,
                          void *target)
{
    struct import_router *const router = target;
    int64_t priority;

    if (!import_rule_number(source, node, &priority))
        priority = PRIORITY_DEFAULT; /* whatever the state is */
    router->said_priority = priority;
    router->is_owner = priority == PRIORITY_OWNER;
    if (router->is_owner) {
        import_rule_note(
            source, IMPORT_NOTE_CHANGED, node,
            "254: 255 says that the node owns the addresses and takes them whenever it starts; "
            "write 255 if it does");
        priority = VRRP_PRIORITY_MAX;
    }
    if (priority < 1 || priority > PRIORITY_OWNER) {
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "100: it must be 1 to 255, and keepalived takes its default instead");
        router->said_priority = priority = PRIORITY_DEFAULT;
    }
    if (priority < VRRP_PRIORITY_MIN) {
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "9: lower ones say that a node is degraded");
        priority = VRRP_PRIORITY_MIN;
    }
    import_model_set(&router->priority, import_model_number(source->arena, priority), node->place);
}

static void take_interval(struct import_source *source, const struct import_node *node,
                          void *target)
{
    struct import_router *const router = target;
    int64_t interval_us;

    if (!import_rule_seconds(source, node, &interval_us))
        return;
    if (interval_us < INTERVAL_LEAST_US || interval_us > INTERVAL_MOST_US) {
        import_rule_note(source, IMPORT_NOTE_LEFT_OUT, node,
                         "it must be 0.01 to 255 seconds, and keepalived ignores it");
        return;
    }
    router->interval_us = interval_us;
    router->values[IMPORT_KEY_ADVERT_INTERVAL].place = node->place;
}

static void take_nopreempt(struct import_source *source, const struct import_node *node,
                           void *target)
{
    struct import_router *const router = target;

    (void)source;
    import_model_set(&router->values[IMPORT_KEY_PREEMPT], "false", node->place);
}

static void take_preempt(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_router *const router = target;

    (void)source;
    (void)node;
    router->values[IMPORT_KEY_PREEMPT].text = NULL; /* of a nopreempt before it */
}

static void take_preempt_delay(struct import_source *source, const struct import_node *node,
                               void *target)
{
    struct import_router *const router = target;
    int64_t delay_us;

    if (import_word_seconds(import_tree_word(node, 1) ? node->words[1] : "", &delay_us) &&
        delay_us > PREEMPT_DELAY_MOST_US)
        import_rule_note(source, IMPORT_NOTE_LEFT_OUT, node,
                         "keepalived ignores more than 1000 seconds");
    else
        import_rule_read_delay(source, node, &router->values[IMPORT_KEY_PREEMPT_DELAY]);
}

/* MASTER cannot be taken back by BACKUP, but by any other word. */
static void take_state(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_router *const router = target;
    const char *const word = import_tree_word(node, 1);

    (void)source;
    router->has_state = true;
    router->is_master = word != NULL && (strcmp(word, "MASTER") == 0 ||
                                         (router->is_master && strcmp(word, "BACKUP") == 0));
}

static void take_strict(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_router *const router = target;

    (void)source;
    router->says_strict = true;
    router->is_strict = import_word_is_on(import_tree_word(node, 1));
}

static void take_password(struct import_source *source, const struct import_node *node,
                          void *target)
{
    struct import_router *const router = target;
    const char *const word = import_tree_word(node, 1);

    if (word == NULL)
        return;
    if (strlen(word) > PASSWORD_MOST)
        import_rule_note_secret(source, IMPORT_NOTE_CHANGED, node,
                                "cut to the 8 characters that were ever sent");
    import_model_set(
        &router->values[IMPORT_KEY_LEGACY_PASSWORD],
        import_model_quote(source->arena, import_model_format(source->arena, "%.8s", word)),
        node->place);
}

static void take_auth_type(struct import_source *source, const struct import_node *node,
                           void *target)
{
    struct import_router *const router = target;
    const char *const word = import_tree_word(node, 1);

    if (word == NULL)
        return;
    if (router->auth_type == NULL || strcmp(word, "PASS") == 0 || strcmp(word, "AH") == 0)
        router->auth_type = word;
    if (strcmp(word, "AH") == 0)
        import_rule_note(source, IMPORT_NOTE_BY_HAND, node,
                         "authentication by IPsec AH is refused, for no VRRP since 2004 has it: "
                         "change every keepalived.conf to PASS or to none before you migrate, else "
                         "two nodes are Active");
    else if (strcmp(word, "PASS") != 0)
        import_rule_note(
            source, IMPORT_NOTE_LEFT_OUT, node,
            "neither PASS nor AH, so keepalived ignores it: a password is sent only with PASS");
}

static void take_authentication(struct import_source *source, const struct import_node *node,
                                void *target)
{
    static const struct import_rule rules[] = {
        {"auth_type", .take = take_auth_type},
        {"auth_pass", .take = take_password},
        {.keyword = NULL},
    };

    import_rule_apply_all(rules, source, node, target);
}

/* Type and password may stand in different blocks; the last block gets the note. */
static void judge_authentication(struct import_source *source, const struct import_node *instance,
                                 struct import_router *router)
{
    const char *const type = router->auth_type;
    const struct import_node *node = instance;

    for (const struct import_node *line = instance->first; line != NULL; line = line->next)
        if (strcmp(line->words[0], "authentication") == 0)
            node = line;
    if (type == NULL && router->values[IMPORT_KEY_LEGACY_PASSWORD].text != NULL)
        import_rule_note(source, IMPORT_NOTE_LEFT_OUT, node,
                         "its password: without an auth_type keepalived sends none");
    if (type == NULL || strcmp(type, "PASS") != 0)
        router->values[IMPORT_KEY_LEGACY_PASSWORD].text = NULL;
    if (router->values[IMPORT_KEY_LEGACY_PASSWORD].text != NULL && !source->is_strict)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "legacy_password, in clear as it was: it travels in clear, too, and "
                         "protects from nothing; leave it out once no keepalived is left");
}

/*
 * The first address of an instance decides its family, be it of a peer. keepalived takes one with a
 * prefix here, too, and does without that. NULL: it ignores the address, and that is noted.
 */
static const char *host_of(struct import_source *source, const struct import_node *node, size_t at,
                           struct import_router *router)
{
    const char *const word = import_tree_word(node, at);
    char text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (word == NULL || address_parse(word, &address) < 0) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, node, "is no address, and is left out");
        return NULL;
    }
    if (router->family == 0)
        router->family = address.family;
    if (router->family != address.family) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, node,
                         "left out, as by keepalived: it is not of the family of the instance's "
                         "first address");
        return NULL;
    }
    return arena_strdup(source->arena, address_format_host(&address, text));
}

static void take_unicast_peers(struct import_source *source, const struct import_node *node,
                               void *target)
{
    struct import_router *const router = target;

    for (const struct import_node *peer = node->first; peer != NULL; peer = peer->next) {
        const char *const host = host_of(source, peer, 0, router);
        if (host == NULL)
            continue;
        import_model_append(source->arena, &router->peers, host, peer->place);
        if (peer->word_count > 1)
            import_rule_note(source, IMPORT_NOTE_LEFT_OUT, peer,
                             "what follows the address: packets must have TTL 255");
    }
    if (router->peers.count > 0)
        import_model_set(&router->values[IMPORT_KEY_TRANSPORT], "\"unicast\"", node->place);
}

static void take_unicast_ttl(struct import_source *source, const struct import_node *node,
                             void *target)
{
    struct import_router *const router = target;

    (void)import_rule_number(source, node, &router->unicast_ttl); /* it has noted what is none */
}

static void take_own_address(struct import_source *source, const struct import_node *node,
                             void *target)
{
    struct import_router *const router = target;

    import_model_set(&router->address, host_of(source, node, 1, router), node->place);
}

static void take_virtual_mac(struct import_source *source, const struct import_node *node,
                             void *target)
{
    struct import_router *const router = target;

    import_model_set(&router->values[IMPORT_KEY_VIRTUAL_MAC], "true", node->place);
    if (node->word_count > 1)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "virtual_mac: the interface and its MAC have fixed names");
}

static void take_repeat(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_router *const router = target;
    int64_t repeat;

    if (!import_rule_number(source, node, &repeat))
        return;
    if (repeat < 1 || repeat > REPEAT_MOST)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node, "must be 1 to 20");
    repeat = repeat < 1 ? 1 : repeat > REPEAT_MOST ? REPEAT_MOST : repeat;
    import_model_set(&router->values[IMPORT_KEY_ANNOUNCE_REPEAT],
                     import_model_number(source->arena, repeat), node->place);
}

static const struct import_rule instance_rules[] = {
    {"state", .take = take_state, .why = "nothing to set: the greatest priority decides"},
    {"interface", .read = import_rule_read_text, .key = IMPORT_KEY_INTERFACE},
    {"virtual_router_id", .take = take_vrid},
    {"priority", .take = take_priority},
    {"advert_int", .take = take_interval},
    {"version", .read = import_rule_read_version, .key = IMPORT_KEY_VERSION},
    {"nopreempt", .take = take_nopreempt},
    {"preempt", .take = take_preempt},
    {"preempt_delay", .take = take_preempt_delay},
    {"authentication", .take = take_authentication, .has_block = true},
    {"auth_hmac*", .take = import_rule_hmac, .may_have_block = true},
    {"virtual_ipaddress virtual_ipaddress_excluded", .take = import_address_take,
     .has_block = true},
    {"no_virtual_ipaddress", .kind = IMPORT_NOTE_BY_HAND,
     .why = "a virtual router has one address at least"},
    {"unicast_peer", .take = take_unicast_peers, .has_block = true},
    {"unicast_src_ip", .take = take_own_address},
    {"unicast_ttl", .take = take_unicast_ttl},
    {"mcast_src_ip", .take = take_own_address},
    {"mcast_dst_ip", .take = import_rule_group_address},
    {"track_interface", .take = import_track_interfaces, .has_block = true},
    {"track_script track_process", .take = import_track_scripts, .has_block = true},
    {"track_file", .kind = IMPORT_NOTE_BY_HAND, .has_block = true,
     .why =
         "no number in a file changes a priority: a probe of type file looks at a file's age, one "
         "of type exec at anything"},
    {"track_bfd", .kind = IMPORT_NOTE_BY_HAND, .has_block = true,
     .why = "no BFD: a short advert_interval finds a silent node as fast"},
    {"track_src_ip", .why = "always: without its address a node is no candidate"},
    {"dont_track_primary", .kind = IMPORT_NOTE_CHANGED,
     .why = "the interface is always watched: a node without a link is no candidate"},
    {"use_vmac", .take = take_virtual_mac},
    {"use_vmac_addr", .why = "with virtual_mac all addresses are on the virtual MAC"},
    {"vmac_xmit_base", .why = "adverts choose their way by themselves"},
    {"use_ipvlan", .kind = IMPORT_NOTE_BY_HAND, .why = "no ipvlan: virtual_mac is the nearest"},
    {"garp_master_repeat", .take = take_repeat},
    {"garp_master_refresh", .read = import_rule_read_span, .key = IMPORT_KEY_ANNOUNCE_REFRESH},
    {"garp_*", .why = "announcements are repeated and paced by themselves"},
    {"notify notify_master notify_backup notify_fault notify_stop", .take = import_notify_take},
    {"notify_priority_changes", .why = "show history and the metrics tell them"},
    {"notify_*", .why = "no such event: the journal and the metrics tell it"},
    {"smtp_alert", .why = "no mail is sent: alert rules for Prometheus are shipped"},
    {"skip_check_adv_addr", .why = "lists are compared and counted without delay"},
    {"lower_prio_no_advert", .why = "a lower router is answered at once, RFC 9568 section 6.4.3"},
    {"higher_prio_send_advert", .why = "always, so that the winner announces last"},
    {"strict_mode", .take = take_strict,
     .why = "RFC 9568 is kept, and addresses are always answered for"},
    {"accept", .why = "always"},
    {"no_accept", .kind = IMPORT_NOTE_BY_HAND,
     .why = "addresses are always answered for: filter in the firewall what is to be refused"},
    {"down_timer_adverts", .kind = IMPORT_NOTE_BY_HAND,
     .why =
         "always 3, RFC 9568 section 6.1: make it 3 in every keepalived.conf before you migrate"},
    {"virtual_routes", .kind = IMPORT_NOTE_BY_HAND, .has_block = true,
     .why = "no routes are moved: set them from an on_transition program"},
    {"virtual_rules", .kind = IMPORT_NOTE_BY_HAND, .has_block = true,
     .why = "no rules are moved: set them from an on_transition program"},
    {"promote_secondaries", .why = "addresses of /32 and /128 never take others away"},
    {"lvs_sync_daemon_interface", .kind = IMPORT_NOTE_BY_HAND,
     .why = "no LVS: leave it to keepalived"},
    {"native_ipv6", .why = "the addresses say it"},
    {"debug", .why = "reghad --log-level"},
    {"kernel_rx_buf_size", .why = "sized by itself"},
    {"linkbeat_use_polling", .why = "the kernel tells of links"},
    {.keyword = NULL},
};

static bool is_taken(const struct import_source *source, const char *name)
{
    const struct import_router *router = source->routers;

    while (router != NULL && strcmp(router->name, name) != 0)
        router = router->next;
    return router != NULL;
}

/* As regha calls one without a name. */
static const char *by_number(const struct import_source *source, const struct import_node *node)
{
    for (const struct import_node *line = node->first; line != NULL; line = line->next)
        if (strcmp(line->words[0], "virtual_router_id") == 0 && line->word_count > 1)
            return import_model_name(source->arena,
                                     import_model_format(source->arena, "vr%s", line->words[1]));
    return "vr";
}

static const char *name_of(struct import_source *source, const struct import_node *node)
{
    const char *const written = node->words[1];
    const char *const name = import_model_has_name(written)
                                 ? import_model_name(source->arena, written)
                                 : by_number(source, node);

    if (name != NULL && strcmp(name, written) != 0)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "a name has 31 letters, digits, '.', '_' and '-' at most");
    if (name != NULL && is_taken(source, name))
        import_rule_note(source, IMPORT_NOTE_BY_HAND, node, "another one has this name");
    return name;
}

/* keepalived reads no instance that has not exactly one name, nor a second one of the same. */
static bool is_read(struct import_source *source, const struct import_node *node)
{
    const struct import_router *other = source->routers;

    if (node->word_count != 2) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, node,
                         "left out, as by keepalived: an instance has a name of one word");
        return false;
    }
    while (other != NULL && strcmp(other->written, node->words[1]) != 0)
        other = other->next;
    if (other != NULL)
        import_rule_note(source, IMPORT_NOTE_BROKEN, node,
                         "left out, as by keepalived: there is an instance of this name before it");
    return other == NULL;
}

void import_instance_take(struct import_source *source, const struct import_node *node,
                          void *target)
{
    struct import_router *const router = arena_allocate(source->arena, 1, sizeof(*router));
    size_t count = 0;

    (void)target;
    if (!is_read(source, node))
        return;
    for (const struct import_router *other = source->routers; other != NULL; other = other->next)
        count++;
    if (router == NULL || count == ROUTERS_MOST) {
        import_rule_note(source, IMPORT_NOTE_BY_HAND, node, "more than 255 instances: left out");
        return;
    }
    router->name = name_of(source, node);
    router->written = node->words[1];
    router->place = node->place;
    if (router->name == NULL)
        return;
    import_rule_apply_all(instance_rules, source, node, router);
    judge_authentication(source, node, router);
    import_judge_instance(source, router, node);
    import_model_add_router(&source->routers, router);
}
