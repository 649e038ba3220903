using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Actors.Controller;
using ShardedKv.Core.Meta;

namespace ShardedKv.EndToEnd.Benchmarks.Shops;

/// <summary>Moves random shards to other groups from inside a shop, which offers no way to do so from outside.</summary>
internal sealed class ShardMover : ExtensionIdProvider<ShardMover>, IExtension
{
    public const string Moved = "A shard has been moved.";

    private const int PauseMillisecondsMax = 6_000;

    private static readonly TimeSpan MoveMax = TimeSpan.FromSeconds(60);

    /// <summary>The argument that loads it into a shop.</summary>
    public static string Setting => $"--Akka:extensions:0={typeof(ShardMover).FullName}, {typeof(ShardMover).Assembly.GetName().Name}";

    public override ShardMover CreateExtension(ExtendedActorSystem system)
    {
        _ = RunAsync(system);
        return this;
    }

    private static async Task RunAsync(ActorSystem system)
    {
        while (!system.WhenTerminated.IsCompleted)
        {
            await Task.Delay(Random.Shared.Next(PauseMillisecondsMax));
            if (system.HasExtension<ShardedKvExtension>() && ShardedKvExtension.Get(system) is var node
                && await node.MetaAsync() is { Configurations: [.., var newest] } state)
            {
                var shard = newest.Shards[Random.Shared.Next(newest.Shards.Length)];
                var others = state.Members().Remove(shard.Group);
                var move = new Move(shard.Shard, others[Random.Shared.Next(others.Length)]);
                if (await node.ChangeAsync(new RequestId(Guid.NewGuid()), move, MoveMax) is OperationAnswer.Done)
                {
                    Console.WriteLine(Moved);
                }
            }
        }
    }
}
