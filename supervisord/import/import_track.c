/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/import/import_rule.h"
#include "supervisord/import/import_translate.h"
#include "supervisord/import/import_word.h"

/*
 * the command of a vrrp_script as what a probe runs: the program itself, a shell
 * where it needs one, or the same question without a program of its own.
 */

#define ARGUMENTS_MOST   16
#define COMM_MOST        15 /* characters of a name that the kernel keeps */
#define SHELL_CHARACTERS "|&;<>()$`*?[]{}~"
#define BY_NO_SHELL                                                                                \
    "; keepalived 2 has no shell there, and hands these characters to the program as arguments"

/* One more argument of the probe's program. */
static void import_command_add(struct import_source *source, struct import_probe *probe,
                               const char *word, const struct import_node *node)
{
    struct import_item *const item = arena_allocate(source->arena, 1, sizeof(*item));

    if (item == NULL)
        return;
    /* The same one may stand twice, so it is no list of names. */
    *item =
        (struct import_item){.text = import_model_quote(source->arena, word), .place = node->place};
    if (probe->words.count++ == ARGUMENTS_MOST)
        import_rule_note(source, IMPORT_NOTE_BY_HAND, node,
                         "more than 16 arguments: write a program that calls it");
    if (probe->words.last != NULL)
        probe->words.last->next = item;
    else
        probe->words.first = item;
    probe->words.last = item;
}

/*
 * Anything that only a shell understands. Words in quotes are for the program that is called, and
 * an address of the web has such characters of its own.
 */
static bool needs_shell(const char *command)
{
    char word[IMPORT_TREE_WORD_BYTES];
    enum import_word_kind kind;

    while ((kind = import_word_next(&command, word, sizeof(word))) != IMPORT_WORD_END)
        if (kind == IMPORT_WORD_PLAIN && strpbrk(word, SHELL_CHARACTERS) != NULL &&
            (strstr(word, "://") == NULL || strpbrk(word, "$`;|<>") != NULL))
            return true;
    return false;
}

/* The others would take "&>" for "run it in the background", which never fails. */
static bool needs_bash(const char *command)
{
    static const char *const words[] = {"&>", "|&", "[[", "<<<", "<(", "/dev/tcp/", "/dev/udp/"};
    size_t at = 0;

    while (at < ARRAY_SIZE(words) && strstr(command, words[at]) == NULL)
        at++;
    return at < ARRAY_SIZE(words);
}

static void use_shell(struct import_source *source, struct import_probe *probe, const char *command,
                      const struct import_node *node)
{
    const bool is_bash = needs_bash(command);

    probe->program = is_bash ? "/bin/bash" : "/bin/sh";
    import_command_add(source, probe, "-c", node);
    import_command_add(source, probe, command, node);
    /* A redirection at the beginning is no program: keepalived gives such a line to a shell. */
    const char *const why = import_model_format(source->arena, "run by %s -c%s", probe->program,
                                                strchr("<>", command[0]) ? "" : BY_NO_SHELL);
    if (why != NULL)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node, why);
}

static void use_program(struct import_source *source, struct import_probe *probe, const char *name,
                        const struct import_node *node)
{
    char path[IMPORT_HOST_PATH_BYTES];

    if (name[0] == '/') {
        probe->program = arena_strdup(source->arena, name);
        return;
    }
    if (source->host->find_program(source->host->owner, name, path) == 0) {
        probe->program = arena_strdup(source->arena, path);
        return;
    }
    probe->program = import_model_format(source->arena, "/COMPLETE/%s", name);
    import_rule_note(source, IMPORT_NOTE_BY_HAND, node,
                     "this program is not on this machine: complete its path");
}

/* The part of a path behind its last slash. */
static const char *base_name(const char *path)
{
    const char *const slash = strrchr(path, '/');

    return slash != NULL && slash[1] != '\0' ? slash + 1 : path;
}

/* The probe asks whether a process of this name runs. */
/* pgrep -x compares what the kernel keeps of a name. */
static void import_command_find(struct import_source *source, struct import_probe *probe,
                                const char *name, const struct import_node *node)
{
    probe->program = "/usr/bin/pgrep";
    import_command_add(source, probe, "-x", node);
    import_command_add(source, probe,
                       import_model_format(source->arena, "%.*s", COMM_MOST, base_name(name)),
                       node);
}

/*
 * "killall -0 haproxy" and "pidof haproxy", which most people have. An unprivileged user may not
 * signal another one's process, be it with 0, but may look for it. NULL: the command is another
 * one.
 */
static const char *process_asked_for(const char *command, char word[IMPORT_TREE_WORD_BYTES])
{
    const char *rest = command;

    if (import_word_next(&rest, word, IMPORT_TREE_WORD_BYTES) == IMPORT_WORD_END)
        return NULL;
    const bool is_killall = strcmp(base_name(word), "killall") == 0;
    if (!is_killall && strcmp(base_name(word), "pidof") != 0)
        return NULL;
    if (is_killall && (import_word_next(&rest, word, IMPORT_TREE_WORD_BYTES) == IMPORT_WORD_END ||
                       strcmp(word, "-0") != 0))
        return NULL;
    if (import_word_next(&rest, word, IMPORT_TREE_WORD_BYTES) == IMPORT_WORD_END ||
        word[0] == '-' || *import_word_skip_blanks(rest) != '\0')
        return NULL;
    return word;
}

/*
 * "</dev/tcp/127.0.0.1/80", by itself or within exec, which bash alone understands: whether a port
 * takes connections. NULL: the command does more.
 */
static const char *port_asked_for(const struct import_source *source, const char *command)
{
    static const char opening[] = "/dev/tcp/";
    const char *const at = strstr(command, opening);
    const char *const before = at != NULL ? command + strspn(command, "exc 0123456789<>") : NULL;
    char host[64], port[8];
    int length = 0;

    if (at == NULL || before != at ||
        sscanf(at + strlen(opening), "%63[^/ ]/%7[0-9]%n", host, port, &length) != 2 ||
        *import_word_skip_blanks(at + strlen(opening) + length) != '\0')
        return NULL;
    return import_model_format(source->arena, strchr(host, ':') ? "tcp://[%s]:%s" : "tcp://%s:%s",
                               host, port);
}

static void take_command(struct import_source *source, struct import_probe *probe,
                         const char *command, const struct import_node *node)
{
    char word[IMPORT_TREE_WORD_BYTES];
    const char *rest = command;

    probe->words = (struct import_list){0};
    probe->script = NULL;
    if (import_word_has_curly_quote(command)) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, node, IMPORT_WORD_CURLY_QUOTES);
        return;
    }
    probe->port = port_asked_for(source, command);
    if (probe->port != NULL) {
        probe->program = probe->port;
        import_rule_note(source, IMPORT_NOTE_CHANGED, node, "a probe of type tcp");
        return;
    }
    if (needs_shell(command)) {
        probe->script = arena_strdup(source->arena, command);
        use_shell(source, probe, command, node);
        return;
    }
    const char *const process = process_asked_for(command, word);
    if (process != NULL) {
        import_command_find(source, probe, process, node);
        return;
    }
    if (import_word_next(&rest, word, sizeof(word)) == IMPORT_WORD_END)
        return;
    probe->script = arena_strdup(source->arena, command);
    use_program(source, probe, word, node);
    while (import_word_next(&rest, word, sizeof(word)) != IMPORT_WORD_END)
        import_command_add(source, probe, word, node);
}

/*
 * The command is one word, in quotes mostly, or the rest of the line: then a word of it that has a
 * blank was in quotes of its own.
 */
/* The line "script ..."; `target` is its probe. */
static void import_command_take(struct import_source *source, const struct import_node *node,
                                void *target)
{
    const char *command = import_tree_word(node, 1);

    for (size_t at = 2; at < node->word_count && command != NULL; at++) {
        const char *const word = node->words[at];
        const char *const quote = strpbrk(word, " \t") == NULL ? ""
                                  : strchr(word, '\'') == NULL ? "'"
                                                               : "\"";
        command = import_model_format(source->arena, "%s %s%s%s", command, quote, word, quote);
    }
    if (node->word_count > 2)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "the whole line: keepalived 2 runs its first word alone, for a command "
                         "with arguments stands in quotes");
    if (command != NULL)
        take_command(source, target, command, node);
}

/* Scripts, processes and interfaces that an instance tracks. */

#define US_PER_S        1000000
#define INTERVAL_MIN_US 100000
#define INTERVAL_MAX_US (3600LL * US_PER_S)
#define TIMEOUT_MAX_US  (300LL * US_PER_S)
#define TIMEOUT_MIN_US  10000
#define TIMES_MOST      100

static struct import_probe *new_probe(struct import_source *source, const struct import_node *node,
                                      const char *written)
{
    struct import_probe *const probe = arena_allocate(source->arena, 1, sizeof(*probe));

    if (probe == NULL)
        return NULL;
    *probe = (struct import_probe){
        .name = import_model_has_name(written)
                    ? import_model_name(source->arena, written)
                    : import_model_format(source->arena, "script-%u", node->place.line),
        .written = written,
        .place = node->place,
        .interval_us = US_PER_S,
        .rise = 1,
        .fall = 1,
    };
    if (probe->name != NULL && strcmp(probe->name, written) != 0)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "a name has 31 letters, digits, '.', '_' and '-' at most");
    return probe->name != NULL ? probe : NULL;
}

static void take_user(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_probe *const probe = target;

    (void)source;
    probe->user = import_tree_word(node, 1);
}

static int64_t clamp(int64_t value, int64_t least, int64_t most)
{
    return value < least ? least : value > most ? most : value;
}

static void take_interval(struct import_source *source, const struct import_node *node,
                          void *target)
{
    struct import_probe *const probe = target;
    int64_t interval_us;

    if (import_rule_seconds(source, node, &interval_us) && interval_us > 0)
        probe->interval_us = clamp(interval_us, INTERVAL_MIN_US, INTERVAL_MAX_US);
}

static void take_timeout(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_probe *const probe = target;
    int64_t timeout_us;

    if (!import_rule_seconds(source, node, &timeout_us) || timeout_us == 0)
        return;
    probe->timeout_us = timeout_us;
    probe->has_timeout = true;
}

static void take_times(struct import_source *source, const struct import_node *node,
                       int64_t *ret_times)
{
    int64_t times;

    if (import_rule_number(source, node, &times))
        *ret_times = clamp(times, 1, TIMES_MOST);
}

static void take_rise(struct import_source *source, const struct import_node *node, void *target)
{
    take_times(source, node, &((struct import_probe *)target)->rise);
}

static void take_fall(struct import_source *source, const struct import_node *node, void *target)
{
    take_times(source, node, &((struct import_probe *)target)->fall);
}

static bool is_reverse(const struct import_node *node, size_t at)
{
    const char *const word = import_tree_word(node, at);

    return word != NULL && strcmp(word, "reverse") == 0;
}

static void note_weight(struct import_source *source, const struct import_node *node)
{
    import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                     "no weights: while a probe that is required fails, the node is degraded and "
                     "any healthy one takes over, whatever the priorities are");
}

static void note_reverse(struct import_source *source, const struct import_node *node)
{
    import_rule_note(source, IMPORT_NOTE_BY_HAND, node,
                     "no reverse: write a program that exits the other way round; it is not in "
                     "requires");
}

static void take_weight(struct import_source *source, const struct import_node *node, void *target)
{
    struct import_probe *const probe = target;
    int64_t weight;

    if (!import_rule_number(source, node, &weight))
        return;
    probe->weight = weight;
    probe->is_reverse = is_reverse(node, 2);
    if (probe->is_reverse)
        note_reverse(source, node);
    else if (weight != 0)
        note_weight(source, node);
}

/* An attempt is over when the next one is due; of more, the interval is what gives way. */
static void complete(struct import_source *source, struct import_probe *probe,
                     const struct import_node *node)
{
    if (!probe->has_timeout)
        probe->timeout_us = probe->interval_us;
    probe->timeout_us = clamp(probe->timeout_us, TIMEOUT_MIN_US, TIMEOUT_MAX_US);
    if (probe->timeout_us > probe->interval_us) {
        probe->interval_us = probe->timeout_us;
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "its interval is its timeout: one attempt ends before the next one");
    }
    if (probe->program == NULL) {
        probe->program = "/COMPLETE";
        import_rule_note(source, IMPORT_NOTE_BY_HAND, node, "names no program");
    }
}

static void take_process_name(struct import_source *source, const struct import_node *node,
                              void *target)
{
    const char *const name = import_tree_word(node, 1);

    if (name == NULL)
        return;
    import_command_find(source, target, name, node);
    if (node->word_count > 2)
        import_rule_note(source, IMPORT_NOTE_CHANGED, node,
                         "pgrep -x looks for the name alone; with its arguments: pgrep -f");
}

static const struct import_rule script_rules[] = {
    {"script", .take = import_command_take},
    {"interval", .take = take_interval},
    {"timeout", .take = take_timeout},
    {"rise", .take = take_rise},
    {"fall", .take = take_fall},
    {"weight", .take = take_weight},
    {"user", .take = take_user, .kind = IMPORT_NOTE_CHANGED,
     .why = "all programs run as hook_user, regha-hook if nothing is said; where there is no such "
            "user keepalived ignores the script"},
    {"init_fail", .why = "until its first result a probe is neither up nor down"},
    {.keyword = NULL},
};

static const struct import_rule process_rules[] = {
    {"process", .take = take_process_name},
    {"weight", .take = take_weight},
    {"quorum*", .kind = IMPORT_NOTE_CHANGED,
     .why = "one such process is enough: count them in a program of your own if it is not"},
    {"full_command param_match", .kind = IMPORT_NOTE_CHANGED,
     .why = "pgrep -x looks for the name alone"},
    {"delay", .kind = IMPORT_NOTE_CHANGED,
     .why = "asked each second: see rise and fall of the probe"},
    {"fork_delay", .kind = IMPORT_NOTE_CHANGED, .why = "asked each second: see rise of the probe"},
    {"terminate_delay", .kind = IMPORT_NOTE_CHANGED,
     .why = "asked each second: see fall of the probe"},
    {.keyword = NULL},
};

static void take_probe(struct import_source *source, const struct import_node *node,
                       const struct import_rule *rules, const char *fallback)
{
    const char *const written = import_tree_word(node, 1);
    struct import_probe *const probe = new_probe(source, node, written ? written : fallback);

    if (written == NULL)
        import_rule_note(source, IMPORT_NOTE_BROKEN, node,
                         "has no name, and keepalived 2 does not start with it");
    if (probe == NULL)
        return;
    probe->is_script = rules == script_rules;
    import_rule_apply_all(rules, source, node, probe);
    complete(source, probe, node);
    import_model_add_probe(&source->probes, probe);
}

void import_track_take_script(struct import_source *source, const struct import_node *node,
                              void *target)
{
    (void)target;
    take_probe(source, node, script_rules, "script");
}

void import_track_take_process(struct import_source *source, const struct import_node *node,
                               void *target)
{
    (void)target;
    take_probe(source, node, process_rules, "process");
}

static const struct import_probe *find_probe(const struct import_source *source,
                                             const char *written)
{
    const struct import_probe *probe = source->probes;

    while (probe != NULL && strcmp(probe->written, written) != 0)
        probe = probe->next;
    return probe;
}

static bool is_defined_later(const struct import_probe *probe, const struct import_node *line)
{
    return probe->place.line > line->place.line && probe->place.file != NULL &&
           line->place.file != NULL && strcmp(probe->place.file, line->place.file) == 0;
}

/* "name weight -20", else that of the script. */
static int64_t weight_of(const struct import_node *line, const struct import_probe *probe)
{
    int64_t weight = probe->weight;

    if (line->word_count > 2 && strcmp(line->words[1], "weight") == 0)
        (void)import_word_number(line->words[2], &weight);
    return weight;
}

static void track(struct import_source *source, const struct import_node *line,
                  struct import_router *router)
{
    const struct import_probe *const probe = find_probe(source, line->words[0]);

    if (probe == NULL) {
        import_rule_note(source, IMPORT_NOTE_BROKEN, line, "is defined nowhere, and is left out");
        return;
    }
    if (is_defined_later(probe, line))
        import_rule_note(
            source, IMPORT_NOTE_CHANGED, line,
            "required: keepalived ignores a script that is defined after the instance");
    if (line->word_count > 1 && strcmp(line->words[1], "weight") != 0)
        import_rule_note(source, IMPORT_NOTE_BROKEN, line,
                         "its first word is required: keepalived ignores the whole line, for each "
                         "script has a line of its own");
    if (is_reverse(line, 3))
        note_reverse(source, line);
    else if (line->word_count > 1 && weight_of(line, probe) != 0)
        note_weight(source, line);
    if (is_reverse(line, 3) || probe->is_reverse)
        return;
    import_model_append(source->arena, &router->requires,
                        import_model_quote(source->arena, probe->name), line->place);
    if (weight_of(line, probe) != 0)
        import_model_append(source->arena, &router->weighted, line->words[0], line->place);
}

void import_track_scripts(struct import_source *source, const struct import_node *node,
                          void *target)
{
    for (const struct import_node *line = node->first; line != NULL; line = line->next)
        track(source, line, target);
}

/* An interface is up if the kernel says so; it has no probe of its own. */
static const struct import_probe *link_probe(struct import_source *source,
                                             const struct import_node *line)
{
    static const char *const states[] = {"-qx", "-e", "up", "-e", "unknown"};
    const char *const interface = line->words[0];
    const char *const name = import_model_format(source->arena, "link-%s", interface);
    const struct import_probe *const known = name != NULL ? find_probe(source, name) : NULL;

    if (known != NULL || name == NULL)
        return known;
    struct import_probe *const probe = new_probe(source, line, name);
    if (probe == NULL)
        return NULL;
    probe->program = "/usr/bin/grep";
    probe->timeout_us = US_PER_S;
    /* A tunnel's state is "unknown" while it is up. */
    for (size_t at = 0; at < ARRAY_SIZE(states); at++)
        import_command_add(source, probe, states[at], line);
    import_command_add(source, probe,
                       import_model_format(source->arena, "/sys/class/net/%s/operstate", interface),
                       line);
    import_model_add_probe(&source->probes, probe);
    return probe;
}

static void track_interface(struct import_source *source, const struct import_node *line,
                            struct import_router *router)
{
    const char *const own = router->values[IMPORT_KEY_INTERFACE].text;

    if (own != NULL && strcmp(own, import_model_quote(source->arena, line->words[0])) == 0) {
        import_rule_note(source, IMPORT_NOTE_LEFT_OUT, line,
                         "its own interface is always watched: without a link it is no candidate");
        return;
    }
    if (is_reverse(line, 3)) {
        note_reverse(source, line);
        return;
    }
    if (line->word_count > 1)
        note_weight(source, line);
    const struct import_probe *const probe = link_probe(source, line);
    if (probe != NULL)
        import_model_append(source->arena, &router->requires,
                            import_model_quote(source->arena, probe->name), line->place);
}

void import_track_interfaces(struct import_source *source, const struct import_node *node,
                             void *target)
{
    for (const struct import_node *line = node->first; line != NULL; line = line->next)
        track_interface(source, line, target);
}
