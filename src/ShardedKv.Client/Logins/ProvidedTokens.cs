using ShardedKv.Client.Http;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Logins;

/// <summary>Asks the application for each token.</summary>
internal sealed class ProvidedTokens(Func<CancellationToken, ValueTask<string>> getToken) : ITokenSource
{
    public async ValueTask<(string? Token, NodeAnswer? Failure)> GetAsync(
        Uri node, string? rejected, CancellationToken cancellation)
    {
        try
        {
            var asking = BlockingCall.Current is { } call ? FollowAsync(call, cancellation) : AskAsync(cancellation);
            var text = await asking.WaitAsync(cancellation).ConfigureAwait(false);
            return BearerToken.Parse(text) is { } token
                ? (token, null)
                : (null, NodeAnswer.NotLoggedIn($"The token provider returned an invalid token. {BearerToken.Rule}"));
        }
        catch (Exception failure)
        {
            // Passing the exception on would hide that an earlier attempt of a write may have been applied. Its message
            // is left out because it can quote a secret.
            cancellation.ThrowIfCancellationRequested();
            return (null, new NodeAnswer.Unreachable($"the token provider threw {failure.GetType().Name}"));
        }
    }

    private Task<string> AskAsync(CancellationToken cancellation) => getToken(cancellation).AsTask();

    private Task<string> FollowAsync(BlockingCall call, CancellationToken cancellation) =>
        call.Update(() => AskAsync(cancellation));
}
