using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Node.Endpoints;
using ShardedKv.Node.Http;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Backups;

/// <summary>Saves users, roles and tokens for a backup, and restores them.</summary>
internal sealed class AccessBackupEndpoint(ClusterAccessControl access)
{
    /// <summary>The largest state grows by a third in base64url.</summary>
    private const int BodyBytesMax = AccessState.BytesMax * 3 / 2;

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public async Task SaveAsync(Exchange exchange)
    {
        var newest = await access.Identities.NewestAsync().ConfigureAwait(false);
        var state = newest ?? access.Identities.Current.State;
        access.Administrator(exchange.Caller, state);
        var saved = new SavedAccessDocument { Content = new(SavedAccess.Write(state)), Confirmed = newest is not null };
        await AuthJson.AnswerAsync(exchange, saved).ConfigureAwait(false);
    }

    public async Task RestoreAsync(Exchange exchange)
    {
        var request = await AuthJson.ReadAsync<AccessRestoreDocument>(exchange, BodyBytesMax).ConfigureAwait(false);
        var answer = new AccessRestoredDocument();
        try
        {
            var restore = new AccessRestore(
                SavedAccess.Read(request.Content.Bytes.Span), request.Overwrite == true,
                RandomNumberGenerator.GetBytes(AccessState.SigningKeyBytes), Secrets.NewId());
            exchange.AuditedChange = Audited(restore, request.Check == true);
            if (request.Check == true)
            {
                var state = await access.Identities.ChangeableAsync().ConfigureAwait(false);
                Decide(restore, exchange.Caller, state, answer);
            }
            else
            {
                answer.UnconfirmedNodes = await access.Identities
                    .ChangeAsync(state => Decide(restore, exchange.Caller, state, answer)).ConfigureAwait(false);
            }
        }
        catch (BackupException refused)
        {
            throw refused.Failure == BackupFailure.Damaged
                ? RefusalException.Malformed(refused.Message)
                : RefusalException.Conflict(refused.Message);
        }

        await AuthJson.AnswerAsync(exchange, answer).ConfigureAwait(false);
    }

    private static byte[] Audited(AccessRestore restore, bool isCheck) => JsonSerializer.SerializeToUtf8Bytes(
        new JsonObject
        {
            ["users"] = restore.Saved.Users.Length,
            ["roles"] = restore.Saved.Roles.Length,
            ["tokens"] = restore.Saved.Tokens.Length,
            ["overwrite"] = restore.Overwrite,
            ["check"] = isCheck,
        });

    /// <summary>While no login is required, a caller's rights go beyond its roles.</summary>
    private static bool HasAdministratorsRole(Caller caller) =>
        caller.Roles.Any(role => role.Permissions.HasFlag(Permissions.Administer));

    /// <summary>Whether the caller is still an administrator after logging in again in the same way.</summary>
    private static bool StaysAdministrator(Credential credential, AccessRestore restore, AccessState next)
    {
        var stamp = credential.Method == LoginMethod.Provider ? credential.Stamp : restore.Stamp;
        var renewed = credential with { Stamp = stamp };
        return HasAdministratorsRole(new AccessDirectory(0, next, true).Resolve(renewed, Now));
    }

    /// <summary>Returns the next state, and describes it in the answer.</summary>
    private AccessState Decide(AccessRestore restore, Caller asking, AccessState state, AccessRestoredDocument answer)
    {
        var caller = access.Administrator(asking, state);
        var credential = HasAdministratorsRole(caller) ? caller.Credential : null;
        if (credential is { Method: not (LoginMethod.Provider or LoginMethod.Recovery) })
        {
            restore = restore with { Caller = credential.User };
        }

        var next = restore.Apply(state, Now);
        if (credential is not null && !StaysAdministrator(credential, restore, next))
        {
            throw RefusalException.Conflict(
                "The backup's roles or provider would take the permission 'administer' from you. "
                + "Log in as one of the store's own users who has the role 'admin'.");
        }

        answer.LoginRequired = next.IsLoginRequired || access.Settings.RequiresLogin;
        answer.Warnings = restore.KeepsCaller(state)
            ? [AccessRestore.Warning, $"Your own user '{restore.Caller}' keeps its present password and roles."]
            : [AccessRestore.Warning];
        return next;
    }
}
