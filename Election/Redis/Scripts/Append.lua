-- Appends an entry to a log unless the term is stale, and trims the log to its newest entries.
if not pass_fence(KEYS[1], ARGV[1], ARGV[2]) then return 0 end
redis.call('RPUSH', KEYS[2], ARGV[3])
redis.call('LTRIM', KEYS[2], '-' .. ARGV[4], -1)
return 1
