package kr.kafka.spring;

import java.lang.reflect.Method;
import java.util.Arrays;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.kafka.test.core.BrokerAddress;
import org.springframework.util.ReflectionUtils;

/** The broker for spring-kafka 3.0, where its type is a class. The jar is compiled for later releases, so it is generated. */
final class BrokerSubclass {
    private BrokerSubclass() {}

    static Object of(Class<?> type, BrokerOperations operations) {
        ProxyFactory factory = new ProxyFactory();
        factory.setTargetClass(type);
        factory.setProxyTargetClass(true);
        factory.addAdvice((MethodInterceptor) call -> invoke(operations, call.getMethod(), call.getArguments()));
        return factory.getProxy(type.getClassLoader());
    }

    private static Object invoke(BrokerOperations operations, Method method, Object[] arguments) throws Throwable {
        if (method.getName().startsWith("getBrokerAddress")) {
            BrokerAddress[] addresses = Arrays.stream(operations.getBrokersAsString().split(","))
                .map(BrokerAddress::fromAddress).toArray(BrokerAddress[]::new);
            return arguments.length == 0 ? addresses : addresses[(int) arguments[0]];
        }
        Method own = ReflectionUtils.findMethod(BrokerOperations.class, method.getName(), method.getParameterTypes());
        if (own == null) {
            throw new UnsupportedOperationException(method.getName() + " needs Spring's own broker; use KrCluster instead");
        }
        return AopUtils.invokeJoinpointUsingReflection(operations, own, arguments);
    }
}
