using ShardedKv.Actors.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Links;

/// <summary>Work that must succeed while links are broken. It uses keys of its own, so that the replies are known.
/// </summary>
internal sealed class Errands(World world, SeededRandom random)
{
    /// <summary>A cut fails if a move or a change of leader gets in its way. A backup then takes another.</summary>
    private const int CutsMax = 10;

    private static readonly TimeSpan CutPause = TimeSpan.FromMilliseconds(500);

    private readonly BackupClient _backups = new(world, number: 9);
    private int _keys;

    /// <summary>Writes a key, which a watch and a listing must then show.</summary>
    public void WriteAndFollow(SimulatedRegion region, Action done)
    {
        var name = $"errand {++_keys}.";
        var watch = new Watch(KeyRange.Prefix(name));
        Ask<Watched>(region, watch, _ => true, begun =>
            Ask<Done>(region, new Put(Key.FromText(name), "x"u8.ToArray()), _ => true, _ =>
                Ask<Watched>(region, watch with { From = begun.Next }, news => news.Changes.Length == 1, _ =>
                    Ask<Scanned>(region, new Scan(watch.Range), found => found.Rows.Length == 1, _ => done()))));
    }

    public void Lock(SimulatedRegion region, Action done)
    {
        var (key, holder) = (Key.FromText($"errand {++_keys}."), new LockHolder(new Guid(_keys, 7, 7, new byte[8])));
        Ask<LockHeld>(region, new AcquireLock(key, holder, TimeSpan.FromSeconds(1)), _ => true, _ => done());
    }

    public void Cut(SimulatedRegion region, Action done, int attempt = 1) => _backups.Take(region, reply =>
    {
        if (reply is CutTaken)
        {
            done();
            return;
        }

        Must(attempt < CutsMax, $"{attempt} cuts in a row fail, the last with {MessageText.Of(reply)}");
        world.Time.After(CutPause, () => Cut(region, done, attempt + 1));
    });

    public void Move(Action done)
    {
        var shard = random.Pick(world.Meta.LastConfiguration().Shards);
        var move = new Move(shard.Shard, world.Meta.DataGroups().First(group => group != shard.Group));
        world.Cluster!.Operator.Submit(move, answer =>
        {
            Must(answer is OperationAnswer.Done, $"{move} ends with {answer}");
            done();
        });
    }

    private static void Must(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Progress, otherwise);
        }
    }

    private void Ask<TReply>(SimulatedRegion region, KvRequest request, Func<TReply, bool> isRight, Action<TReply> next)
        where TReply : KvReply
    {
        region.Accept(new ClientCall(new Call(0, request, 0, world.Time.Now), Told), world.Scenario.Load.Deadline);

        void Told(KvReply reply)
        {
            var text = $"{MessageText.Of(request)} is answered with {MessageText.Of(reply)}";
            world.Trace.Line("errand", text);
            Must(reply is TReply expected && isRight(expected), text);
            world.Time.After(TimeSpan.Zero, () => next((TReply)reply));
        }
    }
}
