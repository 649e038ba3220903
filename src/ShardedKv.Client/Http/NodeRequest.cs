using System.Collections.Immutable;
using System.Globalization;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>One request, to be sent to any node.</summary>
/// <param name="Target">Path and query, escaped.</param>
internal sealed record NodeRequest(HttpMethod Method, string Target, ReadOnlyMemory<byte> Body = default)
{
    /// <summary>Left of the caller's time for the answer to travel.</summary>
    private static readonly TimeSpan TravelMax = TimeSpan.FromMilliseconds(300);

    /// <summary>The longest timeout that a node accepts.</summary>
    private static readonly TimeSpan LongTimeMax = TimeSpan.FromSeconds(60);

    public ImmutableArray<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>The node can be told how long to try.</summary>
    public bool TakesTimeout { get; init; }

    /// <summary>Its duration grows with the data, so one attempt gets as much time as a node allows.</summary>
    public bool MayTakeLong { get; init; }

    /// <summary>The longest wait for the response to one attempt.</summary>
    public TimeSpan AnswerTimeMax => MayTakeLong ? LongTimeMax : NodeHttp.AnswerTimeMax;

    /// <summary>Done once, however often it is sent: a read, or a write with a key.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>It changes nothing, and may be sent again whatever has become of it.</summary>
    public bool IsRead { get; init; } = Method == HttpMethod.Get;

    /// <summary>Its answer is a list, with a problem document for each part that has failed.</summary>
    public bool HasParts { get; init; }

    /// <summary>Its answer can have a token that names every shard.</summary>
    public bool SpansShards { get; init; }

    /// <summary>The caller sends it again by itself, and has to hear of an outage without delay.</summary>
    public bool IsPolled { get; init; }

    /// <summary>It goes to its key's leader only to save a hop, so it soon gives up on a node that is silent.</summary>
    public bool IsShortcut { get; init; }

    /// <summary>The nodes that would be asked next. A request that may be sent again stops waiting at a node that is
    /// not ready, if one of these is.</summary>
    public IReadOnlyList<Uri> Alternatives { get; init; } = [];

    /// <summary>The shortest time that a call in this batch may take. Null if the request is no batch.</summary>
    public TimeSpan? ShortestCallTime { get; init; }

    /// <summary>The request to the store, if it goes to the shard of its key.</summary>
    public KvRequest? Keyed { get; init; }

    /// <summary>The tier of a read that any replica may serve; null for every other request.</summary>
    public ReadTier? WeakTier { get; init; }

    /// <summary>Gets the body of a successful response as it arrives. Null: the body is returned whole.</summary>
    public Func<Stream, CancellationToken, Task>? ReadStream { get; init; }

    /// <param name="query">As <see cref="HttpRoute.TargetWith"/> takes it.</param>
    public static NodeRequest To(
        HttpRoute route,
        ReadOnlyMemory<byte> body = default,
        params ReadOnlySpan<(string Name, string? Value)> query) =>
        new(HttpMethod.Parse(route.Method), route.TargetWith(query), body);

    public NodeRequest With(string header, string? value) => value is null ? this : this with { Headers = Headers.Add((header, value)) };

    /// <param name="left">The node's own deadline holds where there is more time than that.</param>
    public string TargetWithin(TimeSpan left) => TimeoutWithin(left) is not { } timeout ? Target : string.Create(
        CultureInfo.InvariantCulture,
        $"{Target}{(Target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}timeout={(long)timeout.TotalMilliseconds}ms");

    /// <returns>How long the node is to try, in whole milliseconds; null for its own deadline.</returns>
    public TimeSpan? TimeoutWithin(TimeSpan left)
    {
        if (!TakesTimeout || (left >= AnswerTimeMax && !MayTakeLong))
        {
            return null;
        }

        left = left < AnswerTimeMax ? left : AnswerTimeMax;
        var wait = left - (left / 10 < TravelMax ? left / 10 : TravelMax);
        return TimeSpan.FromMilliseconds(Math.Max(1, (long)Math.Ceiling(wait.TotalMilliseconds)));
    }
}
