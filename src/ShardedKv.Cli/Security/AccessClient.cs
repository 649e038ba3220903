using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Security;

/// <summary>Calls the <see cref="AuthRoutes"/>. A failure is a <see cref="UsageException"/> with its code.</summary>
/// <remarks>These routes have no idempotency keys, so a change whose answer is lost is not sent again.</remarks>
internal sealed class AccessClient(KvClientOptions options, CancellationToken cancellation)
{
    public Task<AccessDocument> ListAsync() =>
        SendAsync(NodeRequest.To(AuthRoutes.Show), ContractJson.Types.AccessDocument);

    public Task<CallerDocument> CallerAsync() =>
        SendAsync(NodeRequest.To(AuthRoutes.Caller), ContractJson.Types.CallerDocument);

    public Task<LoginAnswerDocument> LogInAsync(LoginDocument login) =>
        SendAsync(RequestOf(AuthRoutes.LogIn, login) with { IsRead = true }, ContractJson.Types.LoginAnswerDocument);

    public Task<ApiTokenDocument> CreateTokenAsync(ApiTokenRequestDocument token) =>
        SendAsync(RequestOf(AuthRoutes.CreateToken, token), ContractJson.Types.ApiTokenDocument);

    /// <param name="document">The route's body, or null if it takes none.</param>
    public Task<AccessChangedDocument> ChangeAsync(HttpRoute route, object? document = null) =>
        SendAsync(RequestOf(route, document), ContractJson.Types.AccessChangedDocument);

    private static NodeRequest RequestOf(HttpRoute route, object? document) => NodeRequest.To(
        route,
        document is null
            ? default
            : JsonSerializer.SerializeToUtf8Bytes(document, document.GetType(), ContractJson.Types));

    private async Task<T> SendAsync<T>(NodeRequest request, JsonTypeInfo<T> type)
        where T : class
    {
        using var cluster = new ClusterHttp(options);
        var answer = await cluster.SendAsync(request, options.Timeout, cancellation).ConfigureAwait(false);
        return answer.Read(type) ?? throw FailureOf(request, answer);
    }

    private static UsageException FailureOf(NodeRequest request, NodeAnswer answer)
    {
        // The body of a success is not quoted, because it could hold a token.
        var words = answer is NodeAnswer.Answered { IsSuccess: true }
            ? "the response did not come from the store. Check the address and its path prefix."
            : answer.Words;
        return answer switch
        {
            NodeAnswer.Answered old when old.Is(ProblemTypes.NoSuchResource) =>
                new("The node runs a version without logins. Upgrade all nodes first.", ExitCode.Refused),
            NodeAnswer.Unreachable => new($"no node can be reached: {words}", ExitCode.Unavailable),
            NodeAnswer.Answered { Status: 408 or 429 or 503 or 507 } => new(words, ExitCode.Unavailable),
            NodeAnswer.Answered { Status: (>= 400 and < 500) or 501 } => new(words, ExitCode.Refused),
            _ when request.IsRead => new($"no node answers: {words}", ExitCode.Unavailable),
            _ => new(
                $"The change may or may not have been made, so check before you repeat it: {words}",
                ExitCode.OutcomeUnknown),
        };
    }
}
