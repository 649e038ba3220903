using System.Text.Json.Serialization;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ShardedKv.MultiNode.Lines;

/// <summary>What a node's process and its runner tell each other. Nodes are named by their roles.</summary>
[JsonDerivedType(typeof(Hello), "hello")]
[JsonDerivedType(typeof(Enter), "enter")]
[JsonDerivedType(typeof(AddressOf), "address-of")]
[JsonDerivedType(typeof(Throttle), "throttle")]
[JsonDerivedType(typeof(Exit), "exit")]
[JsonDerivedType(typeof(Shutdown), "shutdown")]
[JsonDerivedType(typeof(Nodes), "nodes")]
[JsonDerivedType(typeof(Verdict), "verdict")]
[JsonDerivedType(typeof(Reply), "reply")]
internal abstract record Message
{
    /// <summary>Chosen by the asker; a reply carries that of its request.</summary>
    public long Id { get; init; }

    /// <summary>A node's system is up. Answered when so many nodes have said so.</summary>
    public sealed record Hello(string Address, int Participants) : Message;

    /// <summary>Answered when all nodes are at the barrier.</summary>
    public sealed record Enter(string Node, string Barrier, TimeSpan Timeout) : Message;

    /// <summary>Answered with the address when that node is up.</summary>
    public sealed record AddressOf(string Node) : Message;

    /// <summary>An order of the conductor, which the runner passes on to the node.</summary>
    /// <param name="Target">The address of the node at the other end.</param>
    /// <param name="RateMBit">0 lets nothing through, below 0 everything.</param>
    public sealed record Throttle(string Node, string Target, Direction Direction, float RateMBit) : Message;

    /// <summary>Likewise. Answered when the process is gone.</summary>
    public sealed record Exit(string Node, int Value) : Message;

    /// <summary>Likewise. Answered when the node's actor system has begun to terminate.</summary>
    public sealed record Shutdown(string Node) : Message;

    /// <summary>Answered with the nodes that take part in barriers, one on each line.</summary>
    public sealed record Nodes : Message;

    /// <summary>The last word of a node's process.</summary>
    /// <param name="Failure">Null: its spec has passed.</param>
    public sealed record Verdict(string? Failure) : Message;

    /// <param name="Failure">Why the request was refused; null when it was not.</param>
    public sealed record Reply(string Text, string? Failure) : Message;
}
