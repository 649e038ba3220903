using System.Diagnostics.CodeAnalysis;

namespace ShardedKv.Client;

/// <summary>Parses the HTTP address of a node.</summary>
public static class NodeAddress
{
    private const string Scheme = "http://";

    /// <summary>Parses <c>host:port</c>, or an http or https URL. Both forms may end with a path prefix.</summary>
    /// <returns>
    /// False if the text has neither form: for example, if it has no scheme and no port, another scheme, or a user
    /// name.
    /// </returns>
    public static bool TryParse(string text, [NotNullWhen(true)] out Uri? address)
    {
        var isUri = text.Contains("://", StringComparison.Ordinal);
        return Uri.TryCreate(isUri ? text : Scheme + text, UriKind.Absolute, out address)
            && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps)
            && address.Host.Length > 0
            && address.UserInfo.Length == 0
            && (isUri || HasPort(text.Split('/')[0]));
    }

    /// <summary>The one spelling of a node's address: its path ends in a slash, and nothing follows.</summary>
    internal static Uri RootOf(Uri node) => Resolve(node, "/");

    /// <summary>Appends to the node's path, which resolving the target as a URI reference would replace.</summary>
    /// <param name="target">Begins with a slash.</param>
    internal static Uri Resolve(Uri node, string target) =>
        new(node.GetLeftPart(UriPartial.Path).TrimEnd('/') + target);

    // What http:// stands for would else be port 80, where no node is.
    private static bool HasPort(string text) => text.LastIndexOf(':') is var colon and > 0
        && colon < text.Length - 1
        && text.AsSpan(colon + 1).IndexOfAnyExceptInRange('0', '9') < 0;
}
