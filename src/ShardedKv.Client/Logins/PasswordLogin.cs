using ShardedKv.Client.Http;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Logins;

/// <summary>Exchanges a password for a session, and renews the session in the background.</summary>
internal sealed class PasswordLogin(string user, string password, SendAnonymously send, TimeProvider time)
    : ITokenSource
{
    /// <summary>A busy program with a wrong password must not make the nodes hash it for every request.</summary>
    public static readonly TimeSpan LoginIntervalMin = TimeSpan.FromSeconds(2);

    /// <summary>After this share of a session's lifetime, the next request starts a new login.</summary>
    private const double RenewalShare = 0.5;

    /// <summary>After this share, the token could expire on its way, so requests wait for the new login.</summary>
    private const double UsableShare = 0.9;

    private readonly Lock _gate = new();

    /// <summary>The latest login at each node. A node that hangs must not hold up the callers of another, and a
    /// login that needs the thread pool must not hold up blocking calls.</summary>
    private readonly Dictionary<(Uri Node, bool IsBlocking), Task<(string?, NodeAnswer?)>> _logins = [];

    private (string Token, long Began, long LastsMs)? _session;
    private (NodeAnswer Answer, long At)? _refusal;
    private long _lastLoginAt;

    public ValueTask<(string? Token, NodeAnswer? Failure)> GetAsync(
        Uri node, string? rejected, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_session?.Token == rejected)
            {
                _session = null;
            }

            if (_session is var (token, began, lastsMs)
                && time.GetElapsedTime(began).TotalMilliseconds / lastsMs is < UsableShare and var used)
            {
                if (used >= RenewalShare && time.GetElapsedTime(_lastLoginAt) >= LoginIntervalMin)
                {
                    _ = SharedLoginAsync(node);
                }

                return new((token, null));
            }

            return _refusal is var (answer, at) && time.GetElapsedTime(at) < LoginIntervalMin
                ? new((null, answer))
                : new(FollowAsync(SharedLoginAsync(node)).WaitAsync(cancellation));
        }
    }

    private static Task<T> FollowAsync<T>(Task<T> login) => BlockingCall.Current?.Update(() => login) ?? login;

    private Task<(string?, NodeAnswer?)> SharedLoginAsync(Uri node)
    {
        var isBlocking = BlockingCall.Current is not null;
        if (!_logins.TryGetValue((node, isBlocking), out var login) || login.IsCompleted)
        {
            var began = _lastLoginAt = time.GetTimestamp();
            _logins[(node, isBlocking)] = login = isBlocking
                ? Task.Factory.StartNew(
                    () => BlockingCall.Run(() => LogInAsync(node, began)),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default)
                : Task.Run(() => LogInAsync(node, began));
        }

        return login;
    }

    private async Task<(string?, NodeAnswer?)> LogInAsync(Uri node, long began)
    {
        var body = ContractJson.Write(new() { User = user, Password = password }, ContractJson.Types.LoginDocument);
        var request = NodeRequest.To(AuthRoutes.LogIn, body) with { IsRead = true };
        var answer = await send(node, request).ConfigureAwait(false);
        var login = answer.Read(ContractJson.Types.LoginAnswerDocument);
        lock (_gate)
        {
            if (login is not null && BearerToken.Parse(login.Token) is { } token)
            {
                (_session, _refusal) = ((token, began, Math.Max(1, login.ExpiresInMs)), null);
                return (token, null);
            }

            var failure = FailureOf(node, answer);
            if (failure.IsAccessDenied)
            {
                _refusal = (failure, time.GetTimestamp());
            }

            return (null, failure);
        }
    }

    /// <summary>The caller's own request was not sent, so no failure of the login leaves its outcome unknown.</summary>
    private NodeAnswer FailureOf(Uri node, NodeAnswer answer) => answer switch
    {
        // A node that slows down a wrong password is not busy, and waiting for it would not help.
        NodeAnswer.Answered { Status: 429 } => _refusal?.Answer ?? answer,
        NodeAnswer.Answered { Status: 401 or 403 or 408 or 503 } or NodeAnswer.Unreachable => answer,
        NodeAnswer.Answered { IsSuccess: true } =>
            new NodeAnswer.Unreachable($"{node}: the response to the login has no token.") { IsLasting = true },
        NodeAnswer.Answered { Status: < 500 or 501 } =>
            NodeAnswer.NotLoggedIn($"{node} does not accept a login with a password. {answer.Words}"),
        _ => new NodeAnswer.Unreachable($"the login failed: {answer.Words}") { IsLasting = answer.IsLasting },
    };
}
