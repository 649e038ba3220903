using ShardedKv.Client.Http;

namespace ShardedKv.Client.Logins;

/// <summary>Sends a request to one node, once and without a token.</summary>
internal delegate Task<NodeAnswer> SendAnonymously(Uri node, NodeRequest request);

/// <summary>Supplies the bearer token of each request. Any thread may call it.</summary>
internal interface ITokenSource
{
    /// <param name="node">The node that the request is for. A login goes there too.</param>
    /// <param name="rejected">The token that the node has just rejected, or null for the first attempt.</param>
    /// <param name="cancellation">Ends this caller's wait.</param>
    /// <returns>Either the token, or the answer that the request gets without being sent.</returns>
    ValueTask<(string? Token, NodeAnswer? Failure)> GetAsync(
        Uri node, string? rejected, CancellationToken cancellation);
}
