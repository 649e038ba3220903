using System.Collections.Immutable;
using Akka.Configuration;
using ShardedKv.Actors.Discovery;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Settings;

/// <summary>A stand-alone node's settings, checked as far as its host uses them; the extension checks its own section.</summary>
/// <param name="Name">The node's name in the cluster.</param>
/// <param name="RemotingHost">Where the actor system listens.</param>
/// <param name="RemotingPort">Never 0: the other nodes' files name it.</param>
/// <param name="Akka">What the actor system is made with.</param>
internal sealed record NodeSettings(
    string Name, string DataDirectory, HttpSettings Http, string RemotingHost, int RemotingPort, Config Akka)
{
    /// <summary>What in the file contradicts itself or is read by nobody, each with its path and the remedy. The node runs with it all the same.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>Looks up <c>sharded-kv.bootstrap.dns-name</c>.</summary>
    internal NameResolver Resolver { get; init; } = NameResolver.Machine;
}
