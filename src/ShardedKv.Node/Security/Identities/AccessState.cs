using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ShardedKv.Node.Security;

/// <summary>The cluster's users, roles and tokens. The meta group stores it as JSON.</summary>
/// <remarks>This is a stored format. A node drops members that it does not know when it makes a change, so a new member
/// needs a feature level.</remarks>
/// <param name="SigningKey">Signs the tokens of sessions. The first change creates it.</param>
/// <param name="Roles">Without the <see cref="Role.BuiltIn"/> ones.</param>
/// <param name="Logouts">The sessions that were ended before they expired.</param>
internal sealed record AccessState(
    bool IsLoginRequired,
    byte[] SigningKey,
    ImmutableArray<User> Users,
    ImmutableArray<Role> Roles,
    ImmutableArray<ApiToken> Tokens,
    ImmutableArray<Logout> Logouts,
    IdentityProvider? Provider = null)
{
    public static readonly AccessState Empty = new(false, [], [], [], [], []);

    /// <exception cref="JsonException">The content is damaged.</exception>
    public static AccessState Decode(ReadOnlyMemory<byte> content) => content.IsEmpty
        ? Empty
        : JsonSerializer.Deserialize(content.Span, AccessStateJson.Default.AccessState) ?? throw new JsonException();

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, AccessStateJson.Default.AccessState);

    public User? FindUser(string name) => Users.FirstOrDefault(user => user.Name == name);

    public Role? FindRole(string name) => Role.BuiltIn.Concat(Roles).FirstOrDefault(role => role.Name == name);

    /// <summary>Keeps the secrets out of logs.</summary>
    public override string ToString() => $"{Users.Length} users and {Roles.Length} roles";
}

/// <param name="Id">Random, so that a new user inherits nothing from a deleted one with the same name.</param>
/// <param name="Stamp">Random. Sessions are valid only while it stays the same.</param>
/// <param name="Certificate">A client certificate with the user's name identifies the user.</param>
internal sealed record User(
    string Name,
    string Id,
    string Stamp,
    ImmutableArray<string> Roles,
    string? PasswordHash = null,
    bool Certificate = false,
    int? RateLimit = null)
{
    public override string ToString() => Name;
}

/// <param name="Hash">The SHA-256 of the token. A fast hash is enough, because the token has 256 random bits.</param>
internal sealed record ApiToken(
    string Id, string User, byte[] Hash, DateTimeOffset Expires, string? Description = null)
{
    /// <summary>It is not stored, so it is null except in the change that issues the token.</summary>
    [JsonIgnore]
    public TimeSpan? Lifetime { get; init; }
}

internal sealed record Logout(string Session, DateTimeOffset Expires);

/// <param name="Stamp">Random, and new each time the provider is set with another issuer, audience or claim.</param>
internal sealed record IdentityProvider(
    string Stamp,
    string Issuer,
    string Audience,
    string UserClaim,
    string GroupsClaim,
    ImmutableArray<GroupRole> Groups);

internal sealed record GroupRole(string Group, string Role);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AccessState))]
internal sealed partial class AccessStateJson : JsonSerializerContext;
