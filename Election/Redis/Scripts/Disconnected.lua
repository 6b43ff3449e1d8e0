-- Lets the next candidate check whether the leader of one specific term is still subscribed on its dedicated
-- connection. Returns the server's run ID while it is, and 'closed' if it was subscribed during this same run and no
-- longer is. Nothing can be concluded in other cases, such as a leader without that connection or a server that
-- was replaced. The final check releases the lease.
local seen_run_id, lease_ms, is_final = ARGV[4], tonumber(ARGV[5]), ARGV[6]

if redis.call('GET', lease_key) ~= ARGV[3] .. ':' .. candidate then return '' end
local run_id = string.match(redis.call('INFO', 'server'), 'run_id:(%w+)') or ''
if redis.call('PUBSUB', 'NUMSUB', prefix .. 'leads:' .. ARGV[3])[2] > 0 then return run_id end
if run_id == '' or run_id ~= seen_run_id then return '' end
-- Whatever killed one leader may kill each successor, so allow one such failover per lease duration. Otherwise the
-- lease has to expire, which gives the remaining nodes time.
local now = microseconds()
if math.abs(now - tonumber(redis.call('HGET', term_key, 'cut') or '0')) < lease_ms * 1000 then return '' end
if is_final ~= '1' then return 'closed' end
redis.call('HSET', term_key, 'cut', format_int(now))
return release(ARGV[3])
