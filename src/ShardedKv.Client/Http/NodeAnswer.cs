using System.Text.Json.Serialization.Metadata;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;

namespace ShardedKv.Client.Http;

/// <summary>What came of sending a request to one node. Closed.</summary>
internal abstract record NodeAnswer
{
    private NodeAnswer()
    {
    }

    /// <summary>
    /// A failure that asking the same address again will not change, such as a wrong path or certificate.
    /// </summary>
    public bool IsLasting { get; init; }

    /// <summary>A node behind a path prefix has answered that it has no such resource.</summary>
    public bool IsUnknownPath { get; init; }

    /// <summary>What somebody other than the store has answered instead; null when nobody has.</summary>
    public ProblemDocument? Foreign { get; init; }

    /// <summary>The store or a proxy has refused the request because of who sent it.</summary>
    public bool IsAccessDenied => this is Answered { Status: 401 or 403 };

    /// <summary>The node refuses all writes, but another node may take this one.</summary>
    public bool RefusesWrites => this is Answered { Received.NodeRefusesWrites: true };

    /// <summary>The answer for a request that is not sent, because its credentials cannot work.</summary>
    public static NodeAnswer NotLoggedIn(string detail)
    {
        var type = ProblemTypes.Unauthenticated;
        return new Answered(type.Status, default) { Received = new(type.Status, type.Name, type.Title, detail) };
    }

    /// <returns>Null unless this is a success whose body is such a document.</returns>
    public T? Read<T>(JsonTypeInfo<T> type)
        where T : class =>
        this is Answered { IsSuccess: true, Body: var body } ? ContractJson.TryRead(body, type, read => read) : null;

    /// <param name="ETag">With its quotes; null when there is none.</param>
    /// <param name="Token">The session's; null when there is none.</param>
    /// <param name="Location">Where the node says that it is; null when it says nothing.</param>
    internal sealed record Answered(int Status, ReadOnlyMemory<byte> Body, string? ETag = null, string? Token = null, Uri? Location = null) : NodeAnswer
    {
        public bool IsSuccess => Status is >= 200 and < 300;

        /// <summary>Null when there is none.</summary>
        public TimeSpan? RetryAfter { get; init; }

        /// <summary>Of a value: how long it stays. Null: for ever.</summary>
        public TimeSpan? ExpiresIn { get; init; }

        /// <summary>Of the body; null when none is named.</summary>
        public string? MediaType { get; init; }

        /// <summary>Null after a success, and if the body is not one of the store's problem documents.</summary>
        public ReceivedProblem? Received { get; init; } = Status < 300 ? null : ReceivedProblem.Read(Status, Body);

        public ProblemDocument Problem =>
            (Received is null ? ProblemDocument.OfForeign(Status, Body.Span) : ProblemDocument.Of(Received)) with
            {
                RetryAfter = RetryAfter,
            };

        public bool Is(ProblemType type) => ReferenceEquals(Received?.Type, type);

        /// <returns>
        /// The node that the store sends a request for this target on to; null if this is no such answer.
        /// </returns>
        public Uri? NodeOfRedirect(string target) =>
            Is(ProblemTypes.Elsewhere) && Location is { IsAbsoluteUri: true, AbsoluteUri: var url }
            && url.EndsWith(target, StringComparison.Ordinal)
            && NodeAddress.TryParse(url[..^target.Length], out var node)
                ? NodeAddress.RootOf(node)
                : null;
    }

    /// <summary>The request did not reach the store.</summary>
    internal sealed record Unreachable(string Reason) : NodeAnswer
    {
        /// <summary>The connection was not refused, but it or its TLS handshake took too long.</summary>
        public bool IsSlow { get; init; }
    }

    /// <summary>The request was sent, and its answer did not come: a write may have been done.</summary>
    internal sealed record Lost(string Reason) : NodeAnswer;

    /// <summary>In a line for people.</summary>
    public string Words => this switch
    {
        Answered answered => answered.Problem.ToString(),
        Unreachable unreachable => unreachable.Reason,
        Lost lost => lost.Reason,
        _ => throw new InvalidOperationException("Unexpected kind of answer."),
    };
}
