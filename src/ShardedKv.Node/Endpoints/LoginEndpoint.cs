using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Endpoints;

/// <summary>What users do for themselves: log in, log out, and change their password.</summary>
internal sealed class LoginEndpoint(ClusterAccessControl access)
{
    private const int OwnChangesPerSecondMax = 5;

    private static readonly Problem WrongPassword =
        new(ProblemTypes.Unauthenticated, "The user name or the password is wrong.");

    private static readonly Problem WrongToken =
        new(ProblemTypes.Unauthenticated, "The token is wrong, has expired or was revoked.");

    private static readonly Problem TooManyChanges =
        new(ProblemTypes.RateLimited, "The user logs out or changes the password too often.")
        { RetryAfter = TimeSpan.FromSeconds(1) };

    public async Task LogInAsync(Exchange exchange)
    {
        var login = await AuthJson.ReadAsync<LoginDocument>(exchange).ConfigureAwait(false);
        if (login.Cookie == true
            && (!LoginCookie.IsFromOwnPage(exchange) || login.Token?.Length > LoginCookie.TokenCharactersMax))
        {
            throw RefusalException.Malformed(
                $"A login with a cookie needs the header {StoreHeaders.RequestedWith}, and its token can have at most "
                + $"{LoginCookie.TokenCharactersMax} characters.");
        }

        var caller = exchange.Caller = login switch
        {
            { User: { } name, Password: { } password, Token: null } =>
                await access.Authenticator.ByPasswordAsync(name, password, exchange).ConfigureAwait(false),
            { User: null, Password: null, Token: { } given } =>
                await access.Authenticator.ByTokenAsync(given, exchange).ConfigureAwait(false),
            _ => throw RefusalException.Malformed("Give either `user` and `password`, or `token`."),
        };
        if (caller is not { Credential: { } credential, Directory: { } directory })
        {
            throw new RefusalException(login.Token is null ? WrongPassword : WrongToken);
        }

        // A JWT has its expiry in whole seconds.
        var now = TimeProvider.System.GetUtcNow();
        var expires = login.Token is null
            ? DateTimeOffset.FromUnixTimeSeconds((now + access.Settings.SessionLifetime).ToUnixTimeSeconds())
            : credential.Expires;
        var token = login.Token?.Trim()
            ?? LoginTokens.Issue(directory.State, directory.FindUser(credential.User)!, expires);
        if (login.Cookie == true)
        {
            LoginCookie.Set(exchange, token, new[] { expires - now, access.Settings.SessionLifetime }.Min());
        }

        await AuthJson.AnswerAsync(exchange, new LoginAnswerDocument
        {
            User = credential.User,
            Token = login.Cookie == true ? null : token,
            ExpiresInMs = (long)(expires - now).TotalMilliseconds,
        }).ConfigureAwait(false);
    }

    public async Task LogOutAsync(Exchange exchange)
    {
        // The browser forgets the token even if the meta group cannot revoke it now.
        if (LoginCookie.Read(exchange) is not null)
        {
            LoginCookie.Remove(exchange);
        }

        var answer = new AccessChangedDocument();
        if (exchange.Caller.Credential is { Method: LoginMethod.Session } session)
        {
            TakeTurn(exchange.Caller);
            var logout = new Logout(session.Id!, session.Expires);
            answer.UnconfirmedNodes = await access.Identities
                .ChangeAsync(state => UserChanges.LogOut(state, session.User, logout, Secrets.NewId()))
                .ConfigureAwait(false);
        }

        await AuthJson.AnswerAsync(exchange, answer).ConfigureAwait(false);
    }

    public async Task ChangePasswordAsync(Exchange exchange)
    {
        var change = await AuthJson.ReadAsync<PasswordChangeDocument>(exchange).ConfigureAwait(false);
        var name = exchange.Caller.Credential switch
        {
            null => throw new RefusalException(ReplyProblems.Of(Refusals.NotLoggedIn)),
            { Method: LoginMethod.Provider or LoginMethod.Recovery } =>
                throw RefusalException.Conflict("Only the store's own users have a password here."),
            var credential => credential.User,
        };
        TakeTurn(exchange.Caller);
        var wrong = new RefusalException(new Problem(ProblemTypes.Forbidden, "The current password is wrong."));
        var user = await access.Authenticator.ByPasswordAsync(name, change.Password, exchange).ConfigureAwait(false);
        var stamp = user.Credential?.Stamp ?? throw wrong;
        var hash = await access.Authenticator.HashNewAsync(change.NewPassword).ConfigureAwait(false);

        // An administrator may have reset the password meanwhile, and that must not be undone.
        var unconfirmed = await access.Identities.ChangeAsync(state => state.FindUser(name)?.Stamp == stamp
            ? UserChanges.Change(state, new UserChangeDocument { Name = name }, hash, Secrets.NewId())
            : throw wrong).ConfigureAwait(false);
        await AuthJson.AnswerAsync(exchange, new AccessChangedDocument { UnconfirmedNodes = unconfirmed })
            .ConfigureAwait(false);
    }

    private void TakeTurn(Caller caller)
    {
        if (!access.OwnChanges.TryTake(caller.Scope!, OwnChangesPerSecondMax))
        {
            throw new RefusalException(TooManyChanges);
        }
    }
}
