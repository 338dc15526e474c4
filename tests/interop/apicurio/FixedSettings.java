package interop;

import io.apicurio.common.apps.config.DynamicConfigPropertyList;
import java.util.ArrayList;
import javax.enterprise.context.ApplicationScoped;
import javax.enterprise.inject.Produces;
import javax.inject.Singleton;

/** Tells Apicurio that none of its settings can change at run time. */
@ApplicationScoped
public class FixedSettings {
    @Produces
    @Singleton
    DynamicConfigPropertyList changeableSettings() {
        return new DynamicConfigPropertyList(new ArrayList<>());
    }
}
