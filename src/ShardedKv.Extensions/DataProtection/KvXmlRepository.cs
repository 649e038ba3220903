using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace ShardedKv.Extensions.DataProtection;

/// <summary>Keeps each element of the key ring in a key of its own.</summary>
/// <remarks>A failure is thrown, never taken for an empty ring: Data Protection would make a new key, and reject every
/// cookie.</remarks>
internal sealed class KvXmlRepository(KvStore store) : IXmlRepository
{
    public IReadOnlyCollection<XElement> GetAllElements() =>
        [.. store.ScanAsync<string>("").ToBlockingEnumerable().Select(entry => XElement.Parse(entry.Value))];

    /// <remarks>The friendly name need not be unique, so it cannot be the key.</remarks>
    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        store.PutAsync($"{Guid.NewGuid():n}", element.ToString(SaveOptions.DisableFormatting)).GetAwaiter().GetResult();
    }
}
