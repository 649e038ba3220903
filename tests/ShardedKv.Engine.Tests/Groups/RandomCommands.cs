using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Groups;

/// <summary>Random commands: few keys and sessions, sequences that repeat and overtake, openings out of bounds now and then; some under
/// ids that come again with the same and with other requests.</summary>
internal sealed class RandomCommands(SeededRandom random)
{
    public Command Next(LogTime now)
    {
        var sequence = random.Next(1, 60);
        var session = new SessionId(new Guid(random.Next(4), 0, 0, new byte[8]));
        var openedAt = random.Next(20) switch
        {
            0 => new LogTime(now.UnixMilliseconds - 3_600_001),
            1 => new LogTime(now.UnixMilliseconds + 3_600_001),
            _ => new LogTime(GroupUnderTest.Start.UnixMilliseconds + random.Next(2)),
        };
        var stamp = new SessionStamp(session, openedAt, sequence, random.Next(sequence + 1));
        var key = Key.FromText($"k{random.Next(12)}");
        ReadOnlyMemory<byte> value = Encoding.UTF8.GetBytes(new string('v', random.Next(20)));
        Condition condition = random.Next(3) switch
        {
            0 => new IfAbsent(),
            1 => new IfValue(Encoding.UTF8.GetBytes(new string('v', random.Next(4)))),
            _ => new IfRevision(new Revision(random.Next(40))),
        };
        KvWrite request = random.Next(7) switch
        {
            0 => new Put(key, value),
            1 => new Delete(key),
            2 => new PutHash(key, value),
            3 => new CompareAndSet(key, condition, value),
            4 => new Increment(key, random.Next(5) - 2),
            _ => new Append(key, value),
        };
        request = random.Next(8) switch
        {
            0 => new Expire(key, random.Chance(30) ? null : Time()),
            1 or 2 when request is Put put => put with { ExpiresAfter = Time() },
            1 or 2 when request is CompareAndSet set => set with { ExpiresAfter = Time() },
            _ => request,
        };
        if (random.Chance(15))
        {
            request = new Batch([new Get(key), request, new Increment(Key.FromText($"k{random.Next(12)}")), new CompareAndSet(key, condition, value)]);
        }

        if (random.Chance(15))
        {
            return new Command(stamp, Lock(key, new LockHolder(new Guid(1 + random.Next(5), 0, 0, new byte[8]))));
        }

        if (random.Chance(15))
        {
            request = request with { Holding = new LockToken(Key.FromText($"k{random.Next(12)}"), 1 + random.Next(40)) };
        }

        if (random.Chance(20))
        {
            // A client that numbers its writes, and comes from a node that opened its session otherwise now and then.
            var (id, number) = (new RequestId(new Guid(sequence, 1, 0, new byte[8])), new WriteNumber(new Guid(random.Next(2), 1, 1, new byte[8]), sequence, random.Next(sequence)));
            return new Command(SessionStamp.Of(id, number, request, openedAt), request);
        }

        return random.Chance(25)
            ? new Command(SessionStamp.Of(new RequestId(new Guid(random.Next(20), 0, 0, new byte[8])), null, request, openedAt), request)
            : new Command(stamp, request);
    }

    private KvRequest Lock(Key name, LockHolder holder) => random.Next(4) switch
    {
        0 => new ReleaseLock(name, holder),
        1 => new RenewLock(name, holder, Time()),
        _ => new AcquireLock(name, holder, Time()) { Waits = random.Chance(80) },
    };

    private TimeSpan Time() => TimeSpan.FromMilliseconds(1 + random.Next(600_000));
}
