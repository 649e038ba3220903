using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Problems;

/// <summary>One row of the error table, <see cref="ProblemTypes"/>.</summary>
/// <param name="Name">The last part of the type's URI.</param>
/// <param name="ReplyOf">Makes the reply that a client reports for a problem of this type.</param>
/// <param name="Description">Follows the name in OpenAPI. Null if the title says enough.</param>
internal sealed record ProblemType(
    int Status, string Name, string Title, Func<ReceivedProblem, KvReply> ReplyOf, string? Description)
{
    public const string UriPrefix = "urn:sharded-kv:problem:";

    public string Uri => UriPrefix + Name;
}
