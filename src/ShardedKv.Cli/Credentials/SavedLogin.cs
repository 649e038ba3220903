using System.Text.Json.Serialization;
using ShardedKv.Cli.Certificates;
using ShardedKv.Client;

namespace ShardedKv.Cli.Credentials;

/// <summary>What <c>skv login</c> keeps about one cluster. It is no record, which would print the token.</summary>
internal sealed class SavedLogin
{
    /// <summary>The addresses that the user gave.</summary>
    public required string[] Addresses { get; init; }

    /// <summary>The other addresses that the cluster announced at the login.</summary>
    public required string[] Announced { get; init; }

    /// <summary>Null after a logout, which keeps the paths for the next login.</summary>
    public string? Token { get; set; }

    public DateTimeOffset Expires { get; init; }

    public required TlsFiles Tls { get; init; }

    public static string NameOf(Uri address) => NodeAddress.RootOf(address).AbsoluteUri;

    public bool WasGiven(Uri address) => Addresses.Contains(NameOf(address));

    public bool Covers(Uri address) => WasGiven(address) || Announced.Contains(NameOf(address));
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    WriteIndented = true)]
[JsonSerializable(typeof(List<SavedLogin>))]
internal sealed partial class SavedLoginContext : JsonSerializerContext;
