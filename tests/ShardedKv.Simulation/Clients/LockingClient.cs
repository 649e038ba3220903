using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>Gets locks, and counts up under each what is guarded by it: reads, thinks, writes one more. Some of its holders think too long, and some are never heard of again.</summary>
internal sealed class LockingClient(World world, int number)
{
    private static readonly Key[] Locks = [Key.FromText("lock0"), Key.FromText("lock1")];

    private readonly SeededRandom _random = world.Source($"locks {number}");
    private int _holders;

    public void Begin()
    {
        var holder = new LockHolder(new Guid(number + 1, 0, 0, BitConverter.GetBytes((long)++_holders)));
        Acquire(new AcquireLock(_random.Pick(Locks), holder, TimeSpan.FromMilliseconds(300) + _random.UpTo(TimeSpan.FromSeconds(4))) { Waits = _random.Chance(80) });
    }

    private void Acquire(AcquireLock request) => Ask(request, reply =>
    {
        switch (reply)
        {
            case LockHeld held:
                Count(request, held.Token, _random.Next(4));
                break;
            case LockTaken when request.Waits && _random.Chance(60):
                Acquire(request);
                break;
            default:
                Later(Begin);
                break;
        }
    });

    private void Count(AcquireLock held, LockToken token, int more)
    {
        var key = LockCheck.Guarded(held.Key);
        Ask(new Get(key) { Holding = token }, read =>
        {
            if (read is not (Found or NotFound))
            {
                End(held);
                return;
            }

            var next = read is Found found ? long.Parse(ReferenceStore.Text(found.Value), CultureInfo.InvariantCulture) + 1 : 1;
            Later(() => Ask(new Put(key, Encoding.ASCII.GetBytes(next.ToString(CultureInfo.InvariantCulture))) { Holding = token }, written =>
            {
                // Where it is not known whether it was written, it may be yet; only another token ends that.
                if (written is Done && more > 0)
                {
                    Renew(held, token, more - 1);
                }
                else
                {
                    End(held);
                }
            }));
        });
    }

    private void Renew(AcquireLock held, LockToken token, int more) => Ask(new RenewLock(held.Key, held.Holder, held.For), reply =>
    {
        if (reply is LockHeld)
        {
            Count(held, token, more);
        }
        else
        {
            End(held);
        }
    });

    private void End(AcquireLock held)
    {
        if (_random.Chance(70))
        {
            Ask(new ReleaseLock(held.Key, held.Holder), _ => Later(Begin));
        }
        else
        {
            Later(Begin);
        }
    }

    private void Later(Action step) => world.Time.After(_random.UpTo(world.Scenario.Load.Think * (_random.Chance(10) ? 40 : 4)), step);

    private void Ask(KvRequest request, Action<KvReply> told)
    {
        if (!world.TakesLoad)
        {
            return;
        }

        world.Trace.Line($"l{number}", $"asks {MessageText.Of(request)}{(request.Holding is { } token ? $" holding {token}" : "")}");
        _random.Pick(world.Regions).Accept(
            new ClientCall(new Call(number, request, 0, world.Time.Now), reply =>
            {
                world.Trace.Line($"l{number}", $"is told {MessageText.Of(reply)}");
                told(reply);
            }),
            world.Scenario.Load.Deadline);
    }
}
