-- Sets one ledger value, or deletes it if none is given. Returns 1, unless the term is stale (0) or its later write has
-- overtaken this one (2).
-- A request is delayed only for as long as TCP retransmits it, so the stamps of an idle ledger expire after an hour.
local key, writer, sequence, value = ARGV[3], ARGV[4], ARGV[5], ARGV[6]
if not pass_fence(KEYS[1], ARGV[1], ARGV[2]) then return 0 end
local last_writer, last_sequence = string.match(redis.call('HGET', KEYS[3], key) or '', '^(%x+):(%d+)$')
if last_writer == writer and tonumber(last_sequence) > tonumber(sequence) then return 2 end
if value then redis.call('HSET', KEYS[2], key, value) else redis.call('HDEL', KEYS[2], key) end
redis.call('HSET', KEYS[3], key, writer .. ':' .. sequence)
redis.call('PEXPIRE', KEYS[3], '3600000')
return 1
