using Akka.Actor;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cluster.Tests;

/// <summary>Answers with the address of its member. As an entity, its id is the message.</summary>
public sealed class WhereActor : ReceiveActor
{
    public WhereActor() => ReceiveAny(_ => Sender.Tell($"{Akka.Cluster.Cluster.Get(Context.System).SelfAddress}"));

    public static KvEntityMessages Messages { get; } = KvEntityMessages.Create(Key.FromText, message => message as string);
}
