using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;

namespace ShardedKv.Core.Security;

/// <summary>The users, roles and tokens as a backup has them: an <see cref="AccessState"/> without anything that
/// belongs to sessions.</summary>
internal static class SavedAccess
{
    /// <summary>A member that a later version has added may take a right away, so it must not be ignored.</summary>
    private static readonly JsonSerializerOptions Strict = new(AccessStateJson.Default.Options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
        RespectNullableAnnotations = true,
    };

    public static byte[] Write(AccessState state) => (state with
    {
        SigningKey = [],
        Logouts = [],
        Users = [.. state.Users.Select(user => user with { Stamp = "" })],
        Provider = state.Provider is { } provider ? provider with { Stamp = "" } : null,
    }).Encode();

    public static bool IsEmpty(ReadOnlySpan<byte> content) => content.SequenceEqual(Write(AccessState.Empty));

    /// <summary>Every node relies on what is checked here, and the content may come from anywhere.</summary>
    /// <exception cref="BackupException">The content is not valid. The message quotes none of it.</exception>
    public static AccessState Read(ReadOnlySpan<byte> content)
    {
        AccessState? state;
        try
        {
            state = JsonSerializer.Deserialize(content, Strict.GetTypeInfo<AccessState>());
        }
        catch (JsonException)
        {
            state = null;
        }

        var fault = state is null ? "they are damaged, or a later version has saved them" : FaultOf(state);
        return fault is null
            ? state!
            : throw new BackupException(BackupFailure.Damaged, $"the backup's users cannot be read: {fault}.");
    }

    private static string? FaultOf(AccessState state)
    {
        if (!state.Roles.All(IsValid) || !AreDistinct(Role.BuiltIn.Concat(state.Roles).Select(role => role.Name)))
        {
            return "a role is repeated or not valid";
        }

        var roles = Role.BuiltIn.Concat(state.Roles).Select(role => role.Name).ToHashSet(StringComparer.Ordinal);
        if (!state.Users.All(user => IsValid(user) && user.Roles.All(roles.Contains))
            || !AreDistinct(state.Users.Select(user => user.Name)))
        {
            return "a user is repeated or not valid";
        }

        var users = state.Users.Select(user => user.Name).ToHashSet(StringComparer.Ordinal);
        if (!state.Tokens.All(token => token is { Hash.Length: SHA256.HashSizeInBytes } && users.Contains(token.User))
            || !AreDistinct(state.Tokens.Select(token => token.Id)))
        {
            return "a token is repeated or not valid";
        }

        return state.Provider is not { } provider
            || (IdentityProvider.IsIssuer(provider.Issuer)
                && provider.Groups.All(group => group is not null && roles.Contains(group.Role)))
            ? null
            : "the provider is not valid";
    }

    private static bool IsValid(Role? role) =>
        role is { RateLimit: null or > 0 }
        && AccessState.IsName(role.Name)
        && role.Grants.All(grant => grant is not null && grant.Prefix.Length <= Key.BytesMax);

    private static bool IsValid(User? user) =>
        user is { RateLimit: null or > 0 }
        && AccessState.IsName(user.Name)
        && (user.PasswordHash is null || (user.PasswordHash.Length > 0 && Base64.IsValid(user.PasswordHash)));

    private static bool AreDistinct(IEnumerable<string> names) =>
        names.All(new HashSet<string>(StringComparer.OrdinalIgnoreCase).Add);
}
