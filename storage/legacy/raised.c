#include "storage/legacy/raised.h"

#include <stdio.h>

#include "storage/chain_writer.h"
#include "storage/files.h"

void store_chain_mark_raised(struct store_chain *c)
{
    char sql[64];
    const int64_t version = store_writer_number(c, "PRAGMA user_version");
    if (version == STORE_CHAIN_VERSION_LOG) {
        (void)snprintf(sql, sizeof sql, "SELECT count(*) FROM meta WHERE number = %d",
                       STORE_META_RAISED);
        if (store_writer_number(c, sql) == 0)
            store_writer_put_meta(c, STORE_META_RAISED, td_bytes_of(NULL, 0));
    } else if (version != STORE_CHAIN_VERSION_RAISED) {
        (void)snprintf(sql, sizeof sql, "PRAGMA user_version = %u", STORE_CHAIN_VERSION_RAISED);
        store_writer_run(c, sql);
    }
}
