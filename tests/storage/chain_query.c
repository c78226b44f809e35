#include "tests/storage/chain_query.h"

#include "base/core/assert.h"
#include "storage/chain_internal.h"

int64_t chain_query(struct store_chain_reader *r, const char *sql)
{
    int64_t number = 0;
    const int rc = store_sql_number(r->db, sql, &number);
    TD_ASSERT(rc == SQLITE_OK);
    return number;
}
