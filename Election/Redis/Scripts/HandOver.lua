-- What is written when a seat is handed over; put after Seat.lua in front of each script that may do it.

-- The seat goes to the best waiter that is there. A message that nobody hears means that the waiter is dead: in that
-- case the next one is asked at once, so that the dead cost the living no time.
local function pass_on()
  local lease = tonumber(redis.call('HGET', term, 'lease') or '1000')
  local grace = whole(math.max(1, math.floor(math.min(lease / 4, 250))))
  local best = redis.call('ZRANGE', line, 0, 0)[1]
  while best do
    redis.call('ZREM', line, best)
    local receivers = publish('turn:' .. best, '')
    if receivers ~= 0 then
      -- A candidate that cannot be notified polls within a lease duration. Until then the old leader must not reacquire.
      redis.call('SET', seat, 'reserved:' .. best, 'PX', receivers and grace or whole(lease))
      return tell()
    end
    best = redis.call('ZRANGE', line, 0, 0)[1]
  end
  redis.call('DEL', seat)
  tell()
end

-- Gives the seat of one exact term to the best waiter. Answers whether it was held.
local function release(token)
  if redis.call('GET', seat) ~= token .. ':' .. me then return 0 end
  -- First what needs no memory: a full server would refuse the rest, but not in the middle of a script.
  redis.call('DEL', seat)
  redis.call('HSET', term, 'released', token)
  pass_on()
  return 1
end

-- A candidate leaves the line. A turn that had come to it meanwhile goes on to the next.
local function withdraw()
  redis.call('ZREM', line, me)
  if redis.call('GET', seat) == 'reserved:' .. me then pass_on() end
  return 1
end
