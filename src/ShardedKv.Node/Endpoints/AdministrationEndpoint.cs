using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Node.Http;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Endpoints;

/// <summary>What administrators do with users, roles, tokens and the OpenID Connect provider.</summary>
internal sealed class AdministrationEndpoint(ClusterAccessControl access)
{
    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public Task ShowAsync(Exchange exchange) =>
        AuthJson.AnswerAsync(exchange, AccessViews.Of(access.Identities.Current.State, Now));

    public Task EnableAsync(Exchange exchange) =>
        exchange.Caller.Roles.Any(role => role.Permissions.HasFlag(Permissions.Administer))
            ? ChangeAsync(exchange, state => state with { IsLoginRequired = true })
            : throw RefusalException.Conflict(
                "Log in as an administrator first, to show that you will not be locked out: "
                + "run 'skv user add NAME --role admin' and 'skv login NAME'.");

    /// <param name="change">Gets the document, the hash of its password, and a new stamp.</param>
    public async Task ChangeUserAsync(
        Exchange exchange, Func<AccessState, UserChangeDocument, string?, string, AccessState> change)
    {
        var document = await AuthJson.ReadAsync<UserChangeDocument>(exchange).ConfigureAwait(false);
        var password = document.Password;
        document.Password = password is null ? null : "(hidden)";
        exchange.AuditedChange = AuthJson.Write(document);
        var hash = password is null ? null : await access.Authenticator.HashNewAsync(password).ConfigureAwait(false);
        await ChangeAsync(exchange, state => change(state, document, hash, Secrets.NewId())).ConfigureAwait(false);
    }

    public async Task CreateTokenAsync(Exchange exchange)
    {
        var request = await AuthJson.ReadAsync<ApiTokenRequestDocument>(exchange).ConfigureAwait(false);
        var (token, secret) = ApiTokens.Issue(request, Now);
        var answer = AccessViews.Of(token);
        exchange.AuditedChange = AuthJson.Write(answer);
        await StoreAsync(exchange, state => UserChanges.AddToken(state, token)).ConfigureAwait(false);
        answer.Token = secret;
        await AuthJson.AnswerAsync(exchange, answer).ConfigureAwait(false);
    }

    public async Task RevokeTokenAsync(Exchange exchange)
    {
        var token = await AuthJson.ReadAsync<ApiTokenIdDocument>(exchange).ConfigureAwait(false);
        if (token.Id.Length != Secrets.IdCharacters)
        {
            // The text may be the token itself, so neither the message nor the audit log repeats it.
            throw RefusalException.Malformed(
                $"Nothing was revoked. Give the token's id: the {Secrets.IdCharacters} characters after "
                + $"'{ApiTokens.Prefix}', as 'skv token list' shows them.");
        }

        exchange.AuditedChange = AuthJson.Write(token);
        await ChangeAsync(exchange, state => token.AndOlder == true
            ? UserChanges.RevokeTokenAndOlder(state, token.Id, Now)
            : UserChanges.RevokeToken(state, token.Id)).ConfigureAwait(false);
    }

    /// <typeparam name="T">A document without secrets, which goes into the audit log.</typeparam>
    public async Task ChangeAsync<T>(Exchange exchange, Func<AccessState, T, AccessState> change)
    {
        var document = await AuthJson.ReadAsync<T>(exchange).ConfigureAwait(false);
        exchange.AuditedChange = AuthJson.Write(document);
        await ChangeAsync(exchange, state => change(state, document)).ConfigureAwait(false);
    }

    public async Task ChangeAsync(Exchange exchange, Func<AccessState, AccessState> change)
    {
        var unconfirmed = await StoreAsync(exchange, change).ConfigureAwait(false);
        await AuthJson.AnswerAsync(exchange, new AccessChangedDocument { UnconfirmedNodes = unconfirmed })
            .ConfigureAwait(false);
    }

    private Task<string[]> StoreAsync(Exchange exchange, Func<AccessState, AccessState> change) =>
        access.Identities.ChangeAsync(state =>
        {
            access.Administrator(exchange.Caller, state);
            return change(state);
        });
}
