/* Looks for a key that has signed twice in all that the nodes have sent, also where no other node
 * has got both messages.  The links are encrypted, so each node lists what it sends
 * (common/fault/fault.h).  That list also says when a node has signed for a block too early. */
#include <inttypes.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/fault/fault.h"
#include "testnet/runner/scenario_run.h"

#define LINE_BYTES 160u

static bool is_unstored(const char *line)
{
    return strncmp(line, NODE_FAULT_UNSTORED, strlen(NODE_FAULT_UNSTORED)) == 0;
}

/* Returns false after a line whose slot has had another content. */
static bool take_file(json_t *contents, FILE *file, char line[LINE_BYTES])
{
    while (fgets(line, LINE_BYTES, file) != NULL) {
        char *content = strrchr(line, ' ');
        if (content == NULL || strchr(content, '\n') == NULL || /* a kill may have cut it */
            is_unstored(line))
            continue;
        *content++ = '\0';
        const char *before = json_string_value(json_object_get(contents, line));
        if (before != NULL && strcmp(before, content) != 0)
            return false;
        const bool stored =
            json_object_set_new_nocheck(contents, line, json_string_nocheck(content)) == 0;
        TD_ASSERT(stored);
    }
    return true;
}

bool scenario_signed_once(const struct scenario_run *r, struct scenario_check *c, uint64_t *count)
{
    char path[NODE_PATH_BYTES], line[LINE_BYTES];
    bool is_once = true, has_listed = true;
    json_t *keys = json_object(); /* a standby shares its validator's */
    *count = 0;
    for (uint32_t i = 0; i < testnet_count(&r->net) && is_once; i++) {
        testnet_path(path, &r->net, i, "fault/" NODE_FAULT_SIGNED);
        if (!scenario_honest(r, i))
            continue;
        FILE *file = fopen(path, "re");
        const char *key = r->nodes[i].address[0] != '\0' ? r->nodes[i].address : path;
        if (json_object_get(keys, key) == NULL)
            (void)json_object_set_new_nocheck(keys, key, json_object());
        json_t *contents = json_object_get(keys, key);
        const size_t before = json_object_size(contents);
        is_once = file == NULL || take_file(contents, file, line);
        /* Another release's program lists nothing, and a lone validator sends nothing. */
        has_listed &= json_object_size(contents) > 0 || i >= r->net.validators ||
                      r->net.validators < 2 || r->s.settings[i].program[0] != '\0';
        *count += json_object_size(contents) - before;
        if (file != NULL)
            (void)fclose(file);
        if (!is_once)
            scenario_result(c, "no double vote", false, "n%" PRIu32 " has sent two of: %.100s", i,
                            line);
    }
    json_decref(keys);
    if (is_once && !has_listed)
        return scenario_result(c, "no double vote", false, "a validator has listed no signature");
    return is_once;
}

void scenario_check_durability(const struct scenario_run *r, struct scenario_check *c)
{
    char path[NODE_PATH_BYTES], line[LINE_BYTES];
    uint64_t count = 0;
    scenario_result(c, "durability", true, "no vote or proposal before its block was on disk");
    for (uint32_t i = 0; i < testnet_count(&r->net) && c->good; i++) {
        testnet_path(path, &r->net, i, "fault/" NODE_FAULT_SIGNED);
        FILE *file = scenario_honest(r, i) ? fopen(path, "re") : NULL;
        if (file == NULL)
            continue;
        while (c->good && fgets(line, sizeof line, file) != NULL) {
            line[strcspn(line, "\n")] = '\0';
            count++;
            if (is_unstored(line))
                scenario_result(c, "durability", false, "n%" PRIu32 " had not stored the %.100s", i,
                                line + strlen(NODE_FAULT_UNSTORED));
        }
        (void)fclose(file);
    }
    scenario_examined(c, count);
}
